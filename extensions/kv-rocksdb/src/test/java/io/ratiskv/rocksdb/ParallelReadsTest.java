package io.ratiskv.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Phaser;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ParallelReadsTest {
  @Test
  void afterASlowReadTheOthersRunConcurrentlyAndEachRunsOnce() {
    Queue<Integer> done = new ConcurrentLinkedQueue<>();
    Phaser together = new Phaser(3);

    ParallelReads.run(
        100,
        i -> {
          if (i == 0) {
            beSlow();
          } else if (i <= 3) {
            together.arriveAndAwaitAdvance();
          }
          done.add(i);
        });

    assertThat(done).containsExactlyInAnyOrderElementsOf(IntStream.range(0, 100).boxed().toList());
  }

  @Test
  void aReadThatFailsOnAnotherThreadFailsTheCaller() {
    Thread caller = Thread.currentThread();
    Phaser together = new Phaser(2);

    assertThatThrownBy(() ->
            ParallelReads.run(
                100,
                i -> {
                  if (i == 0) {
                    beSlow();
                  } else if (i <= 2) {
                    together.arriveAndAwaitAdvance();
                    if (!Thread.currentThread().equals(caller)) {
                      throw new IllegalStateException("unreadable");
                    }
                  }
                }))
        .hasMessage("unreadable");
  }

  private static void beSlow() {
    long start = System.nanoTime();
    while (System.nanoTime() - start < 1_000_000) {
      Thread.onSpinWait();
    }
  }
}
