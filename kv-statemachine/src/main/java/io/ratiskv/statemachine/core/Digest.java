package io.ratiskv.statemachine.core;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import io.ratiskv.protocol.v1.DigestCheck;
import io.ratiskv.statemachine.core.KvState.DigestAt;
import org.jspecify.annotations.Nullable;

/**
 * A running hash over all entries with their indices and replies. What it hashes is the same in all
 * versions, or replicas would stop in a rolling upgrade. Replicas with the same digest at the same
 * index have the same history, and so the same state, as far as 64 bits can show.
 *
 * <p>It remembers its last values. An entry may hold the leader's digest at an earlier index, which
 * is compared with them.
 */
final class Digest {
  /** How many values are remembered, a power of two. Far fewer entries are in flight. */
  private static final int REMEMBERED = 1024;

  private final HashStream64 stream = Hashing.xxh3_64().hashStream();

  /** The last values, each at its index modulo the length. */
  private final @Nullable DigestAt[] last = new DigestAt[REMEMBERED];

  private volatile DigestAt latest;

  Digest(DigestAt latest) {
    this.latest = latest;
    last[slot(latest.index())] = latest;
  }

  private static int slot(long index) {
    return (int) (index & REMEMBERED - 1);
  }

  /**
   * The digest with which a new epoch of the cluster begins, after {@code value} in the old one.
   */
  static long inEpoch(long value, long epoch) {
    return Hashing.xxh3_64().hashStream().putLong(value).putLong(epoch).getAsLong();
  }

  /** Begins an entry. A {@link #reply} for each reply must follow, and then {@link #end}. */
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
    if (reply instanceof Reply.Opened opened) {
      stream.putByte((byte) 1).putLong(opened.session());
    } else if (reply instanceof Reply.Applied applied) {
      stream.putByte((byte) 2).putLong(applied.session()).putLong(applied.sequence());
      stream.putBoolean(applied.duplicate()).putInt(applied.result().size());
      stream.putBytes(applied.result().toByteArray());
    } else if (reply instanceof Reply.Closed closed) {
      stream.putByte((byte) 3).putLong(closed.session());
    } else if (reply instanceof Reply.Refused refused) {
      stream.putByte((byte) 4).putInt(refused.code().getNumber());
      stream.putLong(refused.actual()).putLong(refused.limit());
    } else if (reply instanceof Reply.Fenced fenced) {
      stream.putByte((byte) 5).putLong(fenced.session()).putLong(fenced.sequence());
    } else if (reply instanceof Reply.Expired expired) {
      stream.putByte((byte) 6).putLong(expired.session()).putBoolean(expired.removed());
    } else if (reply instanceof Reply.Configured configured) {
      stream.putByte((byte) 7).putLong(configured.parameters().sessionTtlMillis());
      configured.parameters().retiredServers().forEach(stream::putString);
    } else {
      throw new IllegalStateException("the digest does not cover this reply type: " + reply);
    }
  }

  void end(long index) {
    latest = new DigestAt(index, stream.getAsLong());
    last[slot(index)] = latest;
  }

  /**
   * Compares the leader's digest with the one that this replica had at the same index, if it still
   * remembers that.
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

  /** The digest after the last entry. Any thread may ask. */
  DigestAt latest() {
    return latest;
  }
}
