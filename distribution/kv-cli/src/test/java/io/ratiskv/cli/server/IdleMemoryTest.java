package io.ratiskv.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.ServerStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

class IdleMemoryTest {
  private int collections;
  private long operations;
  private final IdleMemory memory = new IdleMemory(() -> collections++);

  private void period(long newOperations, long dataBytes) {
    operations += newOperations;
    memory.check(
        List.of(
            ServerStatus.newBuilder().setOperations(operations).setDataBytes(dataBytes).build()));
  }

  @Test
  void theHeapIsCollectedOnceAfterABurstOfLoadHasEnded() {
    period(200_000, 1 << 20);
    period(200_000, 1 << 20);
    assertThat(collections).isZero();

    period(10, 1 << 20);
    period(0, 1 << 20);

    assertThat(collections).isEqualTo(1);
  }

  @Test
  void aSteadyTrickleOfOperationsCausesNoCollection() {
    for (int i = 0; i < 1_000; i++) {
      period(500, 1 << 20);
    }

    assertThat(collections).isZero();
  }

  @Test
  void aServerWithMuchDataIsNeverPausedForAFullCollection() {
    period(200_000, 1 << 30);
    period(0, 1 << 30);

    assertThat(collections).isZero();
  }
}
