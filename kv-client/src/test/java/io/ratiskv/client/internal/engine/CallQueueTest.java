package io.ratiskv.client.internal.engine;

import static java.util.Collections.nCopies;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class CallQueueTest {
  private static final long NEAR = MILLISECONDS.toNanos(1) / 2;
  private static final long DISTANT = MILLISECONDS.toNanos(80);

  private final CallQueue<PendingRead> queue = new CallQueue<>();
  private final long start = System.nanoTime();
  private final long sweep = start + MILLISECONDS.toNanos(100);

  private static PendingRead read(int keys) {
    return new PendingRead(nCopies(keys, ByteString.copyFromUtf8("k")), DISTANT, false);
  }

  /** Sends one read as the second batch in flight, and leaves another one waiting. */
  private void sendOneOfTwo(long latencyNanos) {
    PendingRead first = read(1);
    queue.add(first);
    queue.add(read(1));
    assertThat(queue.isDue(1, start, latencyNanos, start)).isTrue();
    assertThat(queue.take(first::equals, start)).containsExactly(first);
    assertThat(queue.isDue(2, start, latencyNanos, start)).isFalse();
  }

  @Test
  void queuedCallsNeedNoPacingTimerAtLowLatency() {
    sendOneOfTwo(NEAR);

    assertThat(queue.dueOr(sweep, start)).isEqualTo(sweep);
  }

  @Test
  void takingAnEmptyBatchDoesNotRestartThePacingTimer() {
    sendOneOfTwo(DISTANT);
    long due = start + DISTANT / 8;
    assertThat(queue.dueOr(sweep, start)).isEqualTo(due);

    assertThat(queue.take(read -> false, due - 2)).isEmpty();

    assertThat(queue.isDue(2, start, DISTANT, due - 1)).isFalse();
    assertThat(queue.isDue(2, start, DISTANT, due)).isTrue();
  }

  @Test
  void eachFurtherBatchInFlightNeedsFourTimesAsManyOperations() {
    sendOneOfTwo(NEAR);
    queue.add(read(14));
    assertThat(queue.isDue(2, start, NEAR, start)).isFalse();

    queue.add(read(1));

    assertThat(queue.isDue(2, start, NEAR, start)).isTrue();
    assertThat(queue.isDue(3, start, NEAR, start)).isFalse();
  }

  @Test
  void aFullBatchIsDueImmediately() {
    sendOneOfTwo(NEAR);

    queue.add(read(Limits.MAX_BATCH_OPERATIONS - 1));

    assertThat(queue.isDue(Limits.SESSION_WINDOW - 1, start, NEAR, start)).isTrue();
    assertThat(queue.take(read -> true, start)).hasSize(2);
    assertThat(queue.isFull()).isFalse();
  }
}
