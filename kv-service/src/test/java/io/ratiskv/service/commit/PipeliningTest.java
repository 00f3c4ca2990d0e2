package io.ratiskv.service.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.service.config.ServiceLimits;
import io.ratiskv.statemachine.core.KvState;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** When entries and leadership checks leave for followers that are 120 ms away. */
class PipeliningTest {
  private final FakeRaft raft = new FakeRaft();
  private long nanos;
  private final CommitQueue queue = new CommitQueue(ServiceLimits.DEFAULT, raft, () -> nanos);

  private static final class Read implements Request.ReadOnly {
    @Override
    public int bytes() {
      return 1;
    }

    @Override
    public void refused(Refusal.Builder refusal) {}

    @Override
    public void answered(KvState state) {}
  }

  PipeliningTest() {
    raft.roundTripNanos = TimeUnit.MILLISECONDS.toNanos(120);
  }

  /** Adds a request after a pause, and returns whether an entry left with it. */
  private boolean leavesAfter(long millis, Request request) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    boolean left = queue.add(request, true) != null;
    if (left) {
      queue.submitted();
    }
    return left;
  }

  private static Request write() {
    return Request.OwnWrite.of(Command.newBuilder());
  }

  @Test
  void entriesLeaveAtIntervalsWithoutWaitingForThoseInFlight() {
    assertThat(leavesAfter(0, write())).isTrue();
    assertThat(leavesAfter(4, write())).isFalse();
    assertThat(leavesAfter(1, write())).isTrue();
    assertThat(leavesAfter(5, new Read())).as("a read between writes").isTrue();
  }

  @Test
  void nearFollowersGetOneEntryAtATimeHoweverLongItTakes() {
    raft.roundTripNanos = TimeUnit.MICROSECONDS.toNanos(300);

    assertThat(leavesAfter(0, write())).isTrue();
    assertThat(leavesAfter(50, write())).isFalse();
  }

  @Test
  void theNumberOfEntriesInFlightIsBounded() {
    for (int i = 0; i < 60; i++) {
      leavesAfter(5, write());
    }

    assertThat(queue.load().entries()).isEqualTo(32);
  }

  @Test
  void noFurtherEntryLeavesOnceCommitsHaveStopped() {
    assertThat(leavesAfter(0, write())).isTrue();
    assertThat(leavesAfter(400, write())).isFalse();
  }

  @Test
  void entriesOverlapBetweenZonesAlthoughTheDiskTakesLongerThanTheNetwork() {
    raft.roundTripNanos = TimeUnit.MILLISECONDS.toNanos(2);

    assertThat(leavesAfter(0, write())).isTrue();
    assertThat(leavesAfter(8, write())).isTrue();
  }

  /** Busy machines respond slowly, so near followers can look a few milliseconds away. */
  @Test
  void entriesDoNotQueueUpOnServersThatCommitSteadilyButSlowly() {
    raft.roundTripNanos = TimeUnit.MILLISECONDS.toNanos(3);
    Queue<PendingEntry> inFlight = new ArrayDeque<>();

    for (int millis = 1; millis <= 1000; millis++) {
      nanos += TimeUnit.MILLISECONDS.toNanos(1);
      PendingEntry entry = millis % 5 == 0 ? queue.add(write(), true) : null;
      if (entry != null) {
        inFlight.add(entry);
        queue.submitted();
      }
      if (millis % 30 == 0) {
        queue.finished(inFlight.remove());
      }
      assertThat(queue.load().entries()).as("the writes of 19 ms").isLessThanOrEqualTo(4);
    }
  }

  @Test
  void overlappingChecksAnswerOnlyTheReadsThatCameBeforeThem() throws InterruptedException {
    Read first = new Read();
    Read second = new Read();
    Read third = new Read();
    CommitQueue.Check one = checkFor(first);
    CommitQueue.Check two = checkFor(second);
    CommitQueue.Check three = checkFor(third);

    assertThat(queue.takeReads(two)).containsExactly(first, second);
    assertThat(queue.takeReads(one)).isEmpty();
    assertThat(leavesAfter(1, write())).isTrue();
    assertThat(queue.takeReads(three)).as("its read is in the entry now").isEmpty();
  }

  private CommitQueue.Check checkFor(Read read) throws InterruptedException {
    assertThat(leavesAfter(10, read)).isFalse();
    return (CommitQueue.Check) queue.next();
  }
}
