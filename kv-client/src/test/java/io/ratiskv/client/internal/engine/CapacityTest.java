package io.ratiskv.client.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.Operation;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class CapacityTest {
  private final Capacity capacity = new Capacity(Integer.MAX_VALUE, 1);

  @Test
  void aBlockingWriteIsCopiedAtOnceOnlyWithinTheByteLimit() {
    Operation put = Operation.newBuilder().setValue(ByteString.copyFrom(new byte[600])).build();
    List<PendingWrite> writes =
        Stream.generate(() -> new PendingWrite(put, 1, true)).limit(3).toList();
    Capacity small = new Capacity(1, 1_000);

    assertThat(small.acquire(writes.get(0))).isNull();
    assertThat(small.acquire(writes.get(1))).isNull();
    writes.subList(0, 2).forEach(small::release);
    assertThat(small.acquire(writes.get(2))).isNull();

    assertThat(writes)
        .extracting(write -> write.encoded().length > 0)
        .containsExactly(true, false, true);
  }

  /** A resolve must be accepted even when the client is overloaded. */
  @Test
  void aResolveIsAcceptedWhileOtherCallsExceedTheByteLimit() {
    PendingRead tooLarge = new PendingRead(List.of(ByteString.copyFromUtf8("long")), 1, false);
    PendingResolve resolve = new PendingResolve(new WriteId(new BatchId(0, 5, 7), 0), 1, false);
    AtomicBoolean done = new AtomicBoolean();
    CompletableFuture<Void> refused =
        CompletableFuture.runAsync(
            () -> {
              while (!done.get()) {
                assertThat(capacity.acquire(tooLarge)).isNotNull();
              }
            },
            task -> new Thread(task, "refused").start());
    try {
      for (int i = 0; i < 300_000; i++) {
        assertThat(capacity.acquire(resolve)).isNull();
      }
    } finally {
      done.set(true);
    }
    refused.join();
  }
}
