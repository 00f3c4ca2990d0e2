package io.ratiskv.client.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class CompletionsTest {
  private final Completions completions =
      new Completions(Integer.MAX_VALUE, 1, Runnable::run, () -> {});

  /** A resolve must be accepted even when the client is overloaded. */
  @Test
  void aResolveIsAcceptedWhileOtherCallsExceedTheByteLimit() {
    PendingRead tooLarge = new PendingRead(List.of(ByteString.copyFromUtf8("long")), 1, true);
    PendingResolve resolve = new PendingResolve(new WriteId(new BatchId(0, 5, 7), 0), 1, true);
    AtomicBoolean done = new AtomicBoolean();
    CompletableFuture<Void> refused =
        CompletableFuture.runAsync(
            () -> {
              while (!done.get()) {
                assertThat(completions.acquire(tooLarge)).isNotNull();
              }
            },
            task -> new Thread(task, "refused").start());
    try {
      for (int i = 0; i < 300_000; i++) {
        assertThat(completions.acquire(resolve)).isNull();
      }
    } finally {
      done.set(true);
    }
    refused.join();
  }
}
