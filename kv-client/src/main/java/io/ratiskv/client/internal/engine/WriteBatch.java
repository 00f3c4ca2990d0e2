package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.leader.Connection;
import io.ratiskv.client.internal.stream.WatchStart;
import io.ratiskv.protocol.Fingerprint;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.ClientMessage;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * Writes that are sent together under one sequence number, with identical bytes on every retry.
 * Guarded by the engine's lock.
 */
final class WriteBatch {
  /** What the message of a full batch has left for watches, with a margin for their tags. */
  private static final int MAX_WATCH_BYTES =
      Limits.MAX_MESSAGE_BYTES - Limits.MAX_BATCH_BYTES - (64 << 10);

  private final BatchId id;
  private final List<PendingWrite> writes;

  /** The watches that this batch may overtake. */
  private final List<WatchStart> watches;

  private final int bytes;

  /** The result of {@link #cost}; -1 until a client with a rate limit needs it. */
  private int cost = -1;

  /** How many times the batch was sent, on all streams. */
  private int sends;

  private long sentNanos;

  /** Built on the first send. Two transport threads may race to build it, with the same result. */
  private @Nullable ByteString operations;

  WriteBatch(BatchId id, List<PendingWrite> writes, List<WatchStart> watches) {
    this.id = id;
    this.watches = watches;
    this.writes = writes;
    this.bytes = bytes(writes);
  }

  private static int bytes(List<PendingWrite> writes) {
    int sum = 0;
    for (PendingWrite write : writes) {
      sum += write.bytes();
    }
    return sum;
  }

  /** Returns the size of the encoded operations. */
  int bytes() {
    return bytes;
  }

  long sequence() {
    return id.sequence();
  }

  /** Returns how much of the principal's rate limit the batch uses. */
  int cost() {
    if (cost < 0) {
      cost = writes.stream().mapToInt(PendingWrite::cost).sum();
    }
    return cost;
  }

  /** Like {@link CallQueue#firstTicket()}. */
  long firstTicket() {
    return CallQueue.firstTicket(writes);
  }

  void send(Connection to, long firstUnanswered, long now) {
    sends++;
    sentNanos = now;
    to.send(this, now, () -> message(firstUnanswered));
  }

  /** Returns when the batch was last sent. */
  long sentNanos() {
    return sentNanos;
  }

  boolean isAwaited() {
    return writes.stream().anyMatch(PendingWrite::isAwaited);
  }

  /** Returns whether the batch was resent, so that an earlier attempt may have been applied. */
  boolean wasResent() {
    return sends > 1;
  }

  /**
   * Settles the writes.
   *
   * @param resolves caches the outcomes of writes whose callers have stopped waiting
   */
  void onResponse(BatchResponse response, Completions completions, Resolves resolves) {
    Failure mismatch = response.mismatch(writes.size());
    if (mismatch != null) {
      fail(mismatch.asUnknown(), completions);
      return;
    }
    for (WatchStart watch : watches) {
      // A fenced batch has no version.
      long first = response.version(0);
      watch.batchEnded(first == 0 ? null : new WatchStart.Position(id.epoch(), first - 1));
    }
    for (int i = 0; i < writes.size(); i++) {
      PendingWrite write = writes.get(i);
      if (!write.isAwaited()) {
        resolves.remember(new WriteId(id, i), response.outcome(i));
      }
      completions.settle(write, response, response.failure(i));
    }
  }

  void fail(Failure failure, Completions completions) {
    watches.forEach(failure.isUnknown() ? WatchStart::batchLost : watch -> watch.batchEnded(null));
    writes.forEach(write -> completions.fail(write, failure));
  }

  /** Called by the transport, without the lock. */
  private ClientMessage message(long firstUnanswered) {
    ClientMessage.Builder message = ClientMessage.newBuilder();
    long bytes = 0;
    for (int i = 0; i < Math.min(watches.size(), Limits.MAX_STARTING_WATCHES); i++) {
      bytes += watches.get(i).range().getSerializedSize();
      if (bytes > MAX_WATCH_BYTES) {
        break;
      }
      message.addStartingWatches(watches.get(i).range());
    }
    return message
        .setBatch(
            Batch.newBuilder()
                .setSession(id.session())
                .setSequence(id.sequence())
                .setFirstUnanswered(firstUnanswered)
                .setOperations(operations()))
        .build();
  }

  /**
   * Returns this batch's {@linkplain BatchId#fence fence}. Called by the transport, without the
   * lock.
   */
  ClientMessage fence(long firstUnanswered) {
    return id.fence(firstUnanswered, Fingerprint.of(operations().asReadOnlyByteBuffer()));
  }

  private ByteString operations() {
    if (operations == null) {
      operations = join();
    }
    return operations;
  }

  private ByteString join() {
    if (writes.size() == 1) {
      return UnsafeByteOperations.unsafeWrap(writes.get(0).encoded());
    }
    ByteBuffer joined = ByteBuffer.allocate(bytes);
    writes.forEach(write -> joined.put(write.encoded()));
    return UnsafeByteOperations.unsafeWrap(joined.array());
  }
}
