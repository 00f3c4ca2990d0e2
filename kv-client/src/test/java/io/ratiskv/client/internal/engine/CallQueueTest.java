package io.ratiskv.client.internal.engine;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class CallQueueTest {
  private static final long NEAR = MILLISECONDS.toNanos(1);
  private static final long DISTANT = MILLISECONDS.toNanos(80);

  private final CallQueue<PendingRead> queue = new CallQueue<>();
  private final long start = System.nanoTime() - 1;
  private final long sweep = start + HOURS.toNanos(1);

  /** Sends one read, and leaves another one waiting. */
  private void sendOneOfTwo(long latencyNanos) {
    PendingRead first = new PendingRead(List.of(ByteString.copyFromUtf8("a")), DISTANT, false);
    queue.add(first);
    queue.add(new PendingRead(List.of(ByteString.copyFromUtf8("b")), DISTANT, false));
    assertThat(queue.isDue(0, latencyNanos, start)).isTrue();
    assertThat(queue.take(first::equals)).containsExactly(first);
  }

  @Test
  void callsThatWaitForANearClusterNeedNoTimer() {
    sendOneOfTwo(NEAR);

    assertThat(queue.dueOr(sweep, start)).isEqualTo(sweep);
  }

  @Test
  void callsThatAreHeldBackDoNotRestartTheTimerOfADistantCluster() {
    sendOneOfTwo(DISTANT);
    long due = queue.dueOr(sweep, start);
    assertThat(due - start).isBetween(DISTANT / 8, sweep - start - 1);

    assertThat(queue.take(read -> false)).isEmpty();

    assertThat(queue.dueOr(sweep, start)).isEqualTo(due);
    assertThat(queue.isDue(2, DISTANT, due - 1)).isFalse();
    assertThat(queue.isDue(2, DISTANT, due)).isTrue();
  }
}
