package io.ratiskv.it.raft;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Outcome;
import io.ratiskv.it.check.History;
import io.ratiskv.it.check.HistoryReport;
import io.ratiskv.it.check.Output;
import io.ratiskv.it.raft.Trace.State;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** A writer and a reader, whose results must be linearizable. Not thread-safe. */
final class Clients implements AutoCloseable {
  /** Few enough for an exact check, even if every outcome is unknown. */
  private static final int WRITES_PER_KEY = 6;

  private final History history =
      new History(e -> e instanceof KvException known && known.outcome() == Outcome.NOT_APPLIED);
  private final Trace trace;
  private final Random random;
  private List<KvClient> clients = List.of();
  private int writes;

  Clients(Trace trace, long seed) {
    this.trace = trace;
    this.random = new Random(seed);
  }

  /** Replaces the clients with new ones for these servers. Pending calls fail. */
  void connect(List<Node> servers, Duration timeout) {
    close();
    var builder =
        KvClient.builder()
            .endpoints(
                servers.stream().map(node -> node.member.client().toString()).distinct().toList())
            .timeout(timeout)
            .closeTimeout(Duration.ofMillis(1));
    // One client would order its reads after its writes.
    clients = List.of(builder.build(), builder.build());
  }

  /** Writes a large value, which fills log segments and gives snapshots several chunks. */
  CompletableFuture<?> fill() {
    byte[] value = new byte[40_000];
    random.nextBytes(value);
    return clients.get(0).async().put("large", value);
  }

  CompletableFuture<?> write() {
    String key = "key" + (++writes / WRITES_PER_KEY);
    String value = writes + ".".repeat(500);
    var kv = clients.get(0).async();
    return counted(
        writes % 2 == 0
            ? history
                .put(0, key, value)
                .async(() -> kv.put(key, value), put -> Output.put(put.version()))
            : history
                .append(0, key, value)
                .async(
                    () -> kv.append(key, value),
                    sum -> Output.appended(sum.version(), sum.length())));
  }

  /** Reads the key of the last write. */
  CompletableFuture<?> read() {
    return read(writes / WRITES_PER_KEY);
  }

  private CompletableFuture<?> read(int number) {
    String key = "key" + number;
    return counted(
        history
            .get(1, key)
            .async(
                () -> clients.get(1).async().get(key),
                got ->
                    Output.read(
                        got.found(), got.found() ? got.valueAsString() : "", got.version())));
  }

  /** Reads every key, which reveals a lost write. */
  CompletableFuture<?> readAll() {
    CompletableFuture<?>[] reads = new CompletableFuture<?>[writes / WRITES_PER_KEY + 1];
    Arrays.setAll(reads, this::read);
    return CompletableFuture.allOf(reads);
  }

  private CompletableFuture<?> counted(CompletableFuture<?> call) {
    return call.thenRun(() -> trace.count(State.CLIENT_RESULT));
  }

  void checkHistory() {
    HistoryReport report = HistoryReport.of(history.operations(), key -> false);
    if (!report.problems().isEmpty()) {
      trace.fail(
          "the clients' history is " + report.problems().get(0) + "\n" + report.evidence(), null);
    }
  }

  @Override
  public void close() {
    clients.forEach(KvClient::close);
  }
}
