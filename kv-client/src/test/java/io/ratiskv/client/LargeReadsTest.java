package io.ratiskv.client;

import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.found;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.v1.Read;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the memory of reads whose values arrive in several pages. */
@Timeout(30)
class LargeReadsTest {
  private static final List<String> PAGE = List.of("x".repeat(600_000));

  private final ScriptedTransport transport = new ScriptedTransport();
  private final AsyncKvClient client =
      Harness.scripted(transport).maxBufferedReadBytes(1 << 20).buildAsync();

  @AfterEach
  void close() {
    client.close();
  }

  @Test
  void aReadBeyondTheLimitLosesOnlyItsValuesAndTheOthersOfItsRequestKeepTheirs() {
    CompletableFuture<GetResult> before = client.get("a");
    CompletableFuture<List<GetResult>> large = client.getAll("b", "c", "d", "e", "f");
    CompletableFuture<List<GetResult>> after = client.getAll("g", "h");
    ScriptedTransport.Session stream = transport.welcome();
    Read read = stream.takeRead();
    assertThat(read.getKeysCount()).isEqualTo(8);

    for (int i = 0; i < 8; i++) {
      stream.reply(found(read, i, PAGE));
    }

    assertThat(result(before).value()).hasSize(600_000);
    assertThat(result(large))
        .hasSize(5)
        .allMatch(GetResult::found)
        .allSatisfy(one ->
            assertThatThrownBy(one::value)
                .isInstanceOf(OverloadedException.class)
                .hasMessageContaining("take 1200000 bytes, limit 1048576"));
    assertThat(result(after)).map(one -> one.value().length).containsExactly(600_000, 600_000);
  }

  @Test
  void aCompletedReadIsNotRetainedUntilItsRequestEnds() {
    WeakReference<CompletableFuture<GetResult>> first = new WeakReference<>(client.get("a"));
    CompletableFuture<GetResult> second = client.get("b");
    ScriptedTransport.Session stream = transport.welcome();
    Read read = stream.takeRead();

    stream.reply(found(read, 0, PAGE));

    await()
        .until(() -> {
          System.gc();
          return first.get() == null;
        });
    stream.reply(found(read, 1, PAGE));
    assertThat(result(second).value()).hasSize(600_000);
  }
}
