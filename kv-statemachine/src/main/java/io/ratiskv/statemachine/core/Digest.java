package io.ratiskv.statemachine.core;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import io.ratiskv.protocol.v1.DigestCheck;
import io.ratiskv.statemachine.core.KvState.DigestAt;
import org.jspecify.annotations.Nullable;

/**
 * A running hash over all entries with their indices and replies. The hashed input must be the same
 * in all releases, or replicas would halt in a rolling upgrade. Replicas with the same digest at
 * the same index have the same history, and so the same state, barring a 64-bit hash collision.
 *
 * <p>Recent digests are retained. An entry may carry the leader's digest at an earlier index, which
 * is compared with the retained one to detect divergence.
 */
final class Digest {
  /** How many recent digests are retained, a power of two. Far fewer entries are in flight. */
  private static final int REMEMBERED = 1024;

  private final HashStream64 stream = Hashing.xxh3_64().hashStream();

  /** The recent digests, each stored at its log index modulo the length. */
  private final @Nullable DigestAt[] last = new DigestAt[REMEMBERED];

  private volatile DigestAt latest;

  Digest(DigestAt latest) {
    this.latest = latest;
    last[slot(latest.index())] = latest;
  }

  private static int slot(long index) {
    return (int) (index & REMEMBERED - 1);
  }

  /** Returns the first digest of a new epoch, given the last digest of the old one. */
  static long inEpoch(long value, long epoch) {
    return Hashing.xxh3_64().hashStream().putLong(value).putLong(epoch).getAsLong();
  }

  /**
   * Starts hashing an entry. The caller must then call {@link #reply} for each reply, and finally
   * {@link #end}.
   */
  void begin(long index, byte[] entry) {
    stream.reset().putLong(latest.digest()).putLong(index);
    stream.putLong(Hashing.xxh3_64().hashBytesToLong(entry));
  }

  /**
   * Adds the number of keys that expired before the first command; not called if there are none.
   */
  void expired(int keys) {
    stream.putByte((byte) 8).putInt(keys);
  }

  void reply(Reply reply) {
    switch (reply) {
      case Reply.Opened opened -> stream.putByte((byte) 1).putLong(opened.session());
      case Reply.Applied applied -> {
        stream.putByte((byte) 2).putLong(applied.session()).putLong(applied.sequence());
        stream.putBoolean(applied.duplicate()).putInt(applied.result().size());
        stream.putBytes(applied.result().toByteArray());
      }
      case Reply.Closed closed -> stream.putByte((byte) 3).putLong(closed.session());
      case Reply.Refused refused -> {
        stream.putByte((byte) 4).putInt(refused.code().getNumber());
        stream.putLong(refused.actual()).putLong(refused.limit());
      }
      case Reply.Fenced fenced ->
          stream.putByte((byte) 5).putLong(fenced.session()).putLong(fenced.sequence());
      case Reply.Expired expired ->
          stream.putByte((byte) 6).putLong(expired.session()).putBoolean(expired.removed());
      case Reply.Configured configured -> {
        stream.putByte((byte) 7).putLong(configured.parameters().sessionTtlMillis());
        configured.parameters().retiredServers().forEach(stream::putString);
      }
    }
  }

  void end(long index) {
    latest = new DigestAt(index, stream.getAsLong());
    last[slot(index)] = latest;
  }

  /**
   * Compares the leader's digest with this replica's digest at the same index, if that is still
   * retained.
   *
   * @throws IllegalStateException if they differ
   */
  void check(DigestCheck leader) {
    DigestAt here = last[slot(leader.getIndex())];
    if (here != null && here.index() == leader.getIndex() && here.digest() != leader.getDigest()) {
      throw new IllegalStateException(
          String.format(
              "replica divergence: the state digest after log entry %d is %016x on this server"
                  + " but %016x on the leader",
              here.index(), here.digest(), leader.getDigest()));
    }
  }

  /** Returns the digest after the last entry. Thread-safe. */
  DigestAt latest() {
    return latest;
  }
}
