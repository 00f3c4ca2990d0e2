package io.ratiskv.statemachine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.statemachine.core.MemoryShare;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class DataHeapTest {
  private static final long HEAP = 128 << 20;

  @Test
  void dataBeyondTheHeapIsRejectedWithBothSizesAndTheHeapThatItNeeds() {
    assertThatThrownBy(DataHeap.of(1 << 20, 100 << 20, HEAP)::check)
        .isInstanceOf(IOException.class)
        .hasMessage(
            "the data takes at least 200 MiB, and needs a heap of 704 MiB, but the heap has only"
                + " 128 MiB. Start the server with -Xmx704m (in KV_JAVA_OPTS for kv), or use the"
                + " rocksdb engine");
    assertThat(new DataHeap(10_000L << 20, HEAP).advice()).contains("-Xmx21056m");
  }

  @Test
  void dataBeyondItsLimitIsAcceptedIfItMayFit() {
    assertThatCode(new DataHeap(HEAP, HEAP)::check).doesNotThrowAnyException();
  }

  @Test
  void aStoreThatIsFullWithinItsLimitIsNotBlamedForAFullHeap() {
    assertThat(new DataHeap(MemoryShare.DATA.of(HEAP), HEAP).isTight()).isFalse();
    assertThat(new DataHeap(HEAP / 2, HEAP).isTight()).isTrue();
  }
}
