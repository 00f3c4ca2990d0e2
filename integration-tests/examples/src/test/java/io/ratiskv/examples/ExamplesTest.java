package io.ratiskv.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Tx;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.ProcessBuilder.Redirect;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples against one cluster. They are in the unnamed package, hence the reflection. */
@ExtendWith(KvClusterExtension.class)
class ExamplesTest {
  private static final Path EXAMPLES = Path.of("../../examples");

  private static String[] endpoints;

  @BeforeAll
  static void start(TestCluster cluster) {
    endpoints = cluster.endpoints().toArray(String[]::new);
  }

  @Test
  void pageViewsAreCountedOnceEvenIfALogIsReadTwice() throws Exception {
    assertThat(run("PageViews")).containsExactly("views/contact 1", "views/home 3", "views/news 1");
  }

  @Slow
  @Test
  void eachJobIsDoneOnceEvenIfItsFirstWorkerGivesUp() throws Exception {
    assertThat(run("JobQueue"))
        .containsExactlyInAnyOrder(
            "given up: anna", "invited: anna", "invited: ben", "invited: carla");
  }

  @Slow
  @Test
  void theNightlyReportIsWrittenOnce() throws Exception {
    assertThat(run("NightlyReport"))
        .containsExactly("written: true", "another machine has written it");
  }

  @Slow
  @Test
  void liveSettingsChangeTogether() throws Exception {
    assertThat(run("LiveSettings"))
        .containsExactly("Settings[threads=4, timeout=PT30S]", "Settings[threads=8, timeout=PT5S]");
  }

  @Slow
  @Test
  void theAuditLogRecordsOnlyWhatWasDone() throws Exception {
    assertThat(run("AuditLog"))
        .containsExactly(
            "not done: carla closes the account", "ben pays 30", "anna opens the account");
  }

  @Slow
  @Test
  void auditRecordsOfConcurrentWritersAreCommittedInKeyOrder(KvClient client) throws Exception {
    KvClient kv = client.withTimeout(Duration.ofMinutes(1));
    kv.deleteRange(KeyRange.prefix("audit/"));
    Method change =
        Class.forName("AuditLog")
            .getMethod("change", KvClient.class, String.class, Predicate.class);
    Predicate<Tx> succeeds = tx -> true;
    Callable<Object> write = () -> change.invoke(null, kv, "a change", succeeds);
    ExecutorService writers = Executors.newFixedThreadPool(8);
    try {
      for (Future<Object> written : writers.invokeAll(Collections.nCopies(200, write))) {
        written.get();
      }
    } finally {
      writers.shutdown();
    }

    try (Stream<Entry> records = kv.scan(KeyRange.prefix("audit/"))) {
      assertThat(records.map(Entry::version).toList()).hasSize(200).isSorted();
    }
  }

  @Slow
  @Test
  void aLoginSessionExpires() throws Exception {
    assertThat(run("LoginSessions"))
        .containsExactly(
            "logged in: anna", "after the logout: nobody", "after two seconds: nobody");
  }

  @Slow
  @Test
  void theProductListIsReadWholeAndPageByPage() throws Exception {
    assertThat(run("ProductList"))
        .startsWith("products: 6", "products/fruit/apple")
        .endsWith(
            "page: [products/fruit/apple, products/fruit/banana]",
            "page: [products/fruit/cherry, products/fruit/date]",
            "page: [products/fruit/elderberry]");
  }

  @Slow
  @Test
  void aDeletedUserStaysDeleted() throws Exception {
    assertThat(run("UserDeletion"))
        .endsWith("deleted: 2", "saved too late: false", "left of 7: 0", "left of 71: 1");
  }

  @Slow
  @Test
  void theOutboxDeliversEachEventInOrder() throws Exception {
    assertThat(run("Outbox"))
        .containsExactly(
            "outbox/1: ordered apples",
            "outbox/2: ordered pears",
            "outbox/3: ordered plums",
            "left: 0");
  }

  @Slow
  @Test
  void aPythonProgramWritesAndReads(@TempDir Path generated) throws Exception {
    // System packages are visible only to the system Python, which may not be first in the PATH.
    String python = "$(/usr/bin/python3 -c 'import grpc' 2> /dev/null && echo /usr/bin/)python3";
    assumeFalse(
        shell(python + " -c 'import grpc' 2> /dev/null && protoc --version").isEmpty(),
        "the example in Python needs python3 with grpcio, and protoc");
    String generate = "protoc -I ../kv-protocol/src/main/proto --python_out=%s ratiskv/v1/kv.proto";
    String run = "PYTHONPATH=%s:$PYTHONPATH " + python + " client.py %s";
    assertThat(shell((generate + " && " + run).formatted(generated, generated, endpoints[0])))
        .isEqualTo("bytes written: 17\nhello from Python\n");
  }

  @Slow
  @Test
  void theOrderServiceSellsExactlyItsStockWhileTheLeaderIsKilled(
      TestCluster cluster, KvClient client) throws Exception {
    assertThat(run("OrderService")).containsExactly("anna: true", "ben: false");
    KvClient kv = client.withTimeout(Duration.ofMinutes(1));
    kv.deleteRange(KeyRange.prefix("shop/"));
    kv.put("shop/stock/plums", "150");
    Object shop = Class.forName("OrderService").getConstructor(KvClient.class).newInstance(kv);
    Method order = shop.getClass().getMethod("order", String.class, String.class);
    ExecutorService threads = Executors.newCachedThreadPool();
    CompletionService<Object> results = new ExecutorCompletionService<>(threads);
    for (int i = 0; i < 200; i++) {
      String id = "order-" + i;
      var _ = results.submit(() -> order.invoke(shop, id, "plums"));
    }
    threads.shutdown();

    int sold = 0;
    for (int i = 0; i < 200; i++) {
      sold += results.take().get().equals(true) ? 1 : 0;
      if (i == 20) {
        cluster.restart(cluster.killLeader());
      }
    }

    assertThat(sold).isEqualTo(150);
    assertThat(kv.get("shop/stock/plums").valueAsString()).isEqualTo("0");
    assertThat(kv.count(KeyRange.prefix("shop/orders/"))).isEqualTo(150);
    assertThat(kv.count(KeyRange.prefix("shop/shipments#"))).isEqualTo(150);
  }

  @Test
  void theReadmeListsEachExample() throws IOException {
    String readme = Files.readString(EXAMPLES.resolve("README.md"));
    try (Stream<Path> files = Files.list(EXAMPLES)) {
      assertThat(
              files
                  .map(file -> file.getFileName().toString())
                  .filter(file -> file.matches(".*\\.(java|py)")))
          .isNotEmpty()
          .allSatisfy(file -> assertThat(readme).contains("| [" + file + "](" + file + ") |"));
    }
  }

  /** Returns the lines that the example prints. */
  private static List<String> run(String example) throws Exception {
    PrintStream console = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true, UTF_8));
    try {
      Class.forName(example).getMethod("main", String[].class).invoke(null, (Object) endpoints);
    } finally {
      System.setOut(console);
    }
    return printed.toString(UTF_8).lines().toList();
  }

  /** Returns the command's output, or an empty string if it fails. */
  private static String shell(String command) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder("sh", "-c", command)
            .directory(EXAMPLES.toFile())
            .redirectError(Redirect.INHERIT)
            .start();
    String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
    return process.waitFor() == 0 ? printed : "";
  }
}
