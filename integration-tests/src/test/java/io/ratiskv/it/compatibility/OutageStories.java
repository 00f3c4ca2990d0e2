package io.ratiskv.it.compatibility;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.WatchListener;
import io.ratiskv.it.network.TcpProxy;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.recipes.KvLock;
import io.ratiskv.recipes.KvWorkQueue;
import io.ratiskv.server.config.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An application whose connection breaks. {@code releases/compare} runs it with the libraries of
 * one release against the server of another, whose launcher is the property {@code kv.launcher}.
 */
class OutageStories {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration TTL = Duration.ofMinutes(2);

  private static Process server;
  private static TcpProxy network;

  /** A client that bypasses the network, and so sees no outage. */
  private static KvClient other;

  private final KvClient kv = connect(network.endpoint());

  @BeforeAll
  static void startServer(@TempDir Path data) throws IOException {
    Member.Endpoint direct = new Member.Endpoint("127.0.0.1", FreePorts.next());
    network = new TcpProxy(List.of(direct));
    server =
        new ProcessBuilder(
                System.getProperty("kv.launcher"),
                "server",
                "--id=n1",
                "--data=" + data.resolve("n1"),
                "--servers=n1=" + network.endpoint() + "/127.0.0.1:" + FreePorts.next(),
                "--listen-client=" + direct)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.INHERIT)
            .start();
    other = connect(direct);
  }

  @AfterEach
  void closeClient() {
    repair();
    kv.close();
  }

  @AfterAll
  static void stopServer() throws Exception {
    other.close();
    server.destroyForcibly().waitFor();
    network.close();
  }

  @Test
  void eachAppendTakesEffectOnceAlthoughTheConnectionKeepsBreaking() {
    network.closeAfter(5_000);
    List<String> lines = IntStream.range(0, 300).mapToObj(i -> i + "\n").toList();
    lines.forEach(line -> kv.append("lines", line));
    assertThat(other.get("lines").valueAsString()).isEqualTo(String.join("", lines));
  }

  @Test
  void aWatchDeliversEveryChangeThatWasMadeDuringAnOutage() throws Exception {
    Queue<String> seen = new ConcurrentLinkedQueue<>();
    CompletableFuture<Void> started = new CompletableFuture<>();
    CompletableFuture<KvException> ended = new CompletableFuture<>();
    kv.watchChanges(
        KeyRange.prefix("orders/"),
        "",
        new WatchListener() {
          @Override
          public void state(List<Entry> none) {}

          @Override
          public void changed(List<Change> changes) {
            changes.forEach(change -> seen.add(change.valueAsString()));
          }

          @Override
          public void reached(long version) {
            started.complete(null);
          }

          @Override
          public void ended(KvException why) {
            ended.complete(why);
          }
        });
    started.get(TIMEOUT.toSeconds(), SECONDS);
    cut();
    List<String> written = write("orders/", 20_000);
    repair();
    await().atMost(TIMEOUT).until(() -> ended.isDone() || seen.size() >= written.size());
    assertThat(ended).isNotDone();
    assertThat(List.copyOf(seen)).isEqualTo(written);
  }

  @Test
  void aMirrorCatchesUpAfterAnOutage() {
    try (Mirror mirror = kv.mirror(KeyRange.prefix("prices/"))) {
      cut();
      write("prices/", 1_000);
      repair();
      mirror.awaitVersion(other.put("prices/last", "").version());
      assertThat(mirror.entries()).hasSize(101);
    }
  }

  @Test
  void aLockAndAJobThatAreClosedDuringAnOutageAreFreeAfterIt() throws Exception {
    KvWorkQueue jobs = new KvWorkQueue(kv, "jobs", TTL);
    jobs.add("invoice");
    KvWorkQueue.Job job = jobs.take();
    KvLock.Held held = new KvLock(kv, "lock", TTL).acquire();
    cut();
    CompletableFuture<Void> repaired =
        CompletableFuture.runAsync(
            OutageStories::repair, CompletableFuture.delayedExecutor(7, SECONDS));
    held.close();
    job.close();
    kv.close();
    repaired.join();
    assertThat(new KvLock(other, "lock", TTL).tryAcquire(Duration.ofSeconds(5))).isPresent();
    assertThat(new KvWorkQueue(other, "jobs", TTL).tryTake(TIMEOUT)).isPresent();
  }

  private static void cut() {
    network.closeAfter(0);
  }

  private static void repair() {
    network.closeAfter(Long.MAX_VALUE);
  }

  private static KvClient connect(Member.Endpoint endpoint) {
    KvClient client = KvClient.builder().endpoints(endpoint.toString()).timeout(TIMEOUT).build();
    client.put("connected", "");
    return client;
  }

  /** Makes this many changes to 100 keys, and returns the values in order. */
  private static List<String> write(String prefix, int changes) {
    List<String> values = new ArrayList<>();
    List<CompletableFuture<?>> puts = new ArrayList<>();
    for (int i = 0; i < changes; i++) {
      values.add("%050d".formatted(i));
      puts.add(other.async().put(prefix + i % 100, values.get(i)));
      puts.get(Math.max(0, i - 500)).join();
    }
    puts.forEach(CompletableFuture::join);
    return values;
  }
}
