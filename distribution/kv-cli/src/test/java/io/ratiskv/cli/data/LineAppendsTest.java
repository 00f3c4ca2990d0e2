package io.ratiskv.cli.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.client.AppendResult;
import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.protocol.Limits;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class LineAppendsTest {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private final List<String> sent = new ArrayList<>();

  @Test
  void allLinesAreSentInOrderAndCounted() throws Exception {
    assertThat(append("a\n\nb\nc", this::applied)).isZero();
    assertThat(sent).containsExactly("a\n", "\n", "b\n", "c");
    assertThat(out.toString(UTF_8))
        .isEqualTo("4 lines appended, 6 bytes; the value now has 6 bytes, version 14\n");
    assertThat(err.toString(UTF_8)).isEmpty();
  }

  @Test
  void arbitraryBytesAreSentUnchanged() throws Exception {
    byte[] bytes = new byte[200_000];
    new Random(7).nextBytes(bytes);
    String input = new String(bytes, ISO_8859_1);
    assertThat(append(input, this::applied)).isZero();
    assertThat(String.join("", sent)).isEqualTo(input);
  }

  @Test
  void noLineIsSentAfterAFailure() throws Exception {
    int exitCode = append("a\nb\nc\n", line -> line.equals("b\n") ? refused() : applied(line));

    assertThat(exitCode).isEqualTo(3);
    assertThat(sent).containsExactly("a\n");
    assertThat(out.toString(UTF_8)).startsWith("1 line appended, 2 bytes;");
    assertThat(err.toString(UTF_8))
        .startsWith("error: line 2: key size in bytes must be at least 1, got 0. (not applied)\n");
  }

  @Test
  void anOversizedLineStopsTheInputButEarlierLinesAreAppended() throws Exception {
    String longest = "x".repeat(Limits.MAX_VALUE_BYTES - 1) + "\n";
    int exitCode = append("a\n" + longest + "x" + longest + "c\n", this::applied);

    assertThat(exitCode).isEqualTo(3);
    assertThat(sent).containsExactly("a\n", longest);
    assertThat(err.toString(UTF_8))
        .isEqualTo("error: standard input: line 3 is longer than 1048576 bytes (not applied)\n");
  }

  @Test
  void afterAFailureTheLinesInFlightAreCountedByTheirResult() throws Exception {
    List<CompletableFuture<AppendResult>> open = new ArrayList<>();
    int exitCode =
        append(
            "a\nb\nc\n",
            line -> {
              CompletableFuture<AppendResult> result = new CompletableFuture<>();
              open.add(result);
              if (open.size() == 3) {
                // Complete the appends only once all three are in flight.
                open.get(0).complete(new AppendResult(true, 10, 2));
                open.get(1).completeExceptionally(refused().handle((none, why) -> why).join());
                open.get(2).complete(new AppendResult(true, 12, 4));
              }
              return result;
            });

    assertThat(exitCode).isEqualTo(3);
    assertThat(out.toString(UTF_8)).startsWith("2 lines appended, 4 bytes;");
    assertThat(err.toString(UTF_8))
        .contains("error: line 2: ")
        .endsWith(
            "earlier lines were appended; of the other 2 sent: 1 appended, 1 failed, 0 unknown\n");
  }

  @Test
  void anUnexpectedClientErrorMakesTheOutcomeOfTheLineUnknown() throws Exception {
    int exitCode = append("a\n", line -> CompletableFuture.failedFuture(new OutOfMemoryError()));

    assertThat(exitCode).isEqualTo(4);
    assertThat(err.toString(UTF_8)).startsWith("error: line 1: java.lang.OutOfMemoryError\n");
  }

  @Test
  void linesInFlightAreLimited() throws Exception {
    List<CompletableFuture<AppendResult>> open = new ArrayList<>();
    append(
        "\n".repeat(10_000),
        line -> {
          CompletableFuture<AppendResult> result = new CompletableFuture<>();
          open.add(result);
          sent.add(line);
          if (open.size() == 4095 || sent.size() == 10_000) {
            open.forEach(each -> each.complete(new AppendResult(true, 1, 1)));
            open.clear();
          }
          return result;
        });

    assertThat(out.toString(UTF_8)).startsWith("10000 lines appended");
  }

  @Test
  void aLineIsSentBeforeTheNextOneArrives() throws Exception {
    InputStream blocks =
        new InputStream() {
          @Override
          public int read() {
            throw new AssertionError("byte by byte");
          }

          @Override
          public int read(byte[] into, int offset, int length) {
            if (sent.size() == 1) {
              return -1;
            }
            assertThat(sent).isEmpty();
            into[offset] = '\n';
            return 1;
          }
        };
    assertThat(append(blocks, this::applied)).isZero();
    assertThat(sent).containsExactly("\n");
  }

  private int append(String input, Function<String, CompletableFuture<AppendResult>> append)
      throws InterruptedException {
    return append(new ByteArrayInputStream(input.getBytes(ISO_8859_1)), append);
  }

  private int append(InputStream input, Function<String, CompletableFuture<AppendResult>> append)
      throws InterruptedException {
    Shell shell =
        new Shell(
            input,
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            Map.of(),
            false,
            false,
            "kv");
    return new LineAppends(
            line -> append.apply(new String(line, ISO_8859_1)), () -> Integer.MAX_VALUE)
        .run(shell);
  }

  private CompletableFuture<AppendResult> applied(String line) {
    sent.add(line);
    int length = sent.stream().mapToInt(String::length).sum();
    return CompletableFuture.completedFuture(new AppendResult(true, 10 + sent.size(), length));
  }

  /** Returns a call that the real client has rejected as not applied. */
  private static CompletableFuture<AppendResult> refused() {
    try (AsyncKvClient client = AsyncKvClient.builder().endpoints("127.0.0.1:1").buildAsync()) {
      return client.append(new byte[0], new byte[0]);
    }
  }
}
