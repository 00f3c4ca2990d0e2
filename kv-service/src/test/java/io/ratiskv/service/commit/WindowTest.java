package io.ratiskv.service.commit;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.statemachine.core.Reply;
import org.junit.jupiter.api.Test;

/** Tests the cases in which far fewer entries than the limit may be in flight. */
class WindowTest {
  private final FakeRaft raft = new FakeRaft();
  private long nanos;
  private final CommitQueue queue = new CommitQueue(ServiceLimits.DEFAULT, raft, () -> nanos);

  private record Write(int bytes, int steps, Object client) implements Request.Write {
    @Override
    public Command command() {
      return Command.getDefaultInstance();
    }

    @Override
    public void refused(Refusal.Builder refusal) {}

    @Override
    public void replied(Reply reply) {}
  }

  private void addAfter(long millis, Request request) {
    nanos += MILLISECONDS.toNanos(millis);
    if (queue.add(request, true) != null) {
      queue.submitted();
    }
  }

  /** Each entry restarts the timeout after which Ratis checks for a quorum. */
  @Test
  void largeWritesAddFewEntriesOnceCommitsHaveStopped() {
    for (int i = 0; i < 40; i++) {
      addAfter(1000, new Write(Limits.MAX_VALUE_BYTES, 0, i));
    }

    assertThat(queue.load().entries()).isEqualTo(4);
  }

  /** A client with cheap requests has to wait until all entries in flight are applied. */
  @Test
  void fewEntriesAreInFlightToDistantFollowersWhileWorkIsHeldBack() {
    raft.roundTripNanos = MILLISECONDS.toNanos(80);
    for (int i = 0; i < 200; i++) {
      addAfter(0, new Write(100, WorkScheduler.SHARE, i));
    }
    for (int i = 0; i < 100; i++) {
      addAfter(1, new Write(100, 0, "light"));
    }

    assertThat(queue.load().entries()).isEqualTo(4);
  }

  @Test
  void writesWaitWhileTheyExceedTheRateThatTheDiskAllows() {
    queue.limitRate(Limits.MAX_VALUE_BYTES);
    for (int i = 0; i < 4; i++) {
      addAfter(0, new Write(Limits.MAX_VALUE_BYTES, 0, i));
    }

    assertThat(queue.poll(MILLISECONDS.toNanos(999))).isNull();
    assertThat(queue.poll(MILLISECONDS.toNanos(1000))).isNotNull();
  }
}
