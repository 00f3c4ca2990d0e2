package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.ratiskv.cli.connection.Endpoints;
import io.ratiskv.client.Entry;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Lease;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.Limits;
import io.ratiskv.recipes.KvLock;
import io.ratiskv.recipes.KvWorkQueue;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Slow
@ExtendWith(KvClusterExtension.class)
class ImportExportTest {
  private static KvClient client;
  private static Map<String, String> environment;

  @BeforeAll
  static void start(TestCluster cluster, KvClient started) {
    client = started.withTimeout(Duration.ofMinutes(1));
    environment =
        Map.of(Endpoints.VARIABLE, String.join(",", cluster.endpoints()), "KV_TIMEOUT", "1m");
  }

  @BeforeEach
  void deleteAll() {
    client.deleteRange(KeyRange.all());
  }

  private static Run kv(byte[] input, String... arguments) {
    return Run.kv(environment, input, arguments);
  }

  private static Run importText(String text) {
    return kv(text.getBytes(UTF_8), "import", "-");
  }

  private static String contents() {
    try (var entries = client.scan(KeyRange.all())) {
      return entries.map(it -> it.keyAsString() + "=" + it.valueAsString()).collect(joining(" "));
    }
  }

  @Test
  void anExportIsImportedWithBinaryDataAndTtls(@TempDir Path directory) throws IOException {
    byte[] key = {'x', '/', -1};
    byte[] value = new byte[Limits.MAX_VALUE_BYTES];
    new Random(1).nextBytes(value);
    client.put(key, value);
    client.put("x/controls", new byte[Limits.MAX_VALUE_BYTES]);
    client.put("x/ttl", "line\n\"two\" \uD83C\uDF50", Expiry.after(Duration.ofHours(1)));
    client.put("y", "not exported");
    Run export = kv(new byte[0], "export", "x/");
    assertThat(export.err()).endsWith("exported 3 keys\n");

    deleteAll();
    Path file = Files.write(directory.resolve("x.jsonl"), export.bytes());
    assertThat(kv(new byte[0], "import", file.toString()).err()).endsWith("imported 3 keys\n");
    assertThat(client.count(KeyRange.all())).isEqualTo(3);
    assertThat(client.get(key).value()).isEqualTo(value);
    assertThat(client.get(key).expiresAfter()).isEmpty();
    assertThat(client.get("x/ttl").valueAsString()).isEqualTo("line\n\"two\" \uD83C\uDF50");
    assertThat(client.get("x/ttl").expiresAfter().orElseThrow())
        .isBetween(Duration.ofMinutes(50), Duration.ofHours(1));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a,\"1,5\"\nb,\n",
        "\uFEFFKEY;Value\r\na;1,5\r\n;\r\n\r\nb;\r\n",
        "sep=;\na;1,5;;\nb;;;",
        "sep=;;\r\na;1,5;\r\nb;;\r\n",
        "\"sep=;\",, \na;1,5\nb;",
        "\uFEFF\"a\";1,5\r\n\"b\";\r\n",
        "\uFEFF{\"key\":\"a\",\"value\":\"1,5\"}\n{\"key\":\"b\",\"value\":\"\"}",
        "a\t1,5\nb\t\n",
        "value\tkey\n1,5\ta\n\tb\n",
        "{\"key\":\"a\",\"version\":3,\"value\":\"1,5\"}\n\n{\"keyBase64\":\"Yg==\",\"value\":\"\"}",
        "{\"header\":{\"revision\":3},\"kvs\":[{\"key\":\"YQ==\",\"version\":1,\"value\":\"MSw1\"},"
            + "{\"key\":\"Yg==\"}],\"count\":2}",
        "[\n{\"key\":\"a\",\"flags\":0,\"value\":\"MSw1\"},{\"key\":\"b\",\"flags\":0,\"value\":\"\"}]"
      })
  void everyFormatGivesTheSameKeys(String file) {
    assertThat(importText(file).err()).isEqualTo("imported 2 keys\n");
    assertThat(contents()).isEqualTo("a=1,5 b=");
  }

  static List<Arguments> badFiles() {
    return List.of(
        arguments("a,1\n\nb,secret,3\n", "line 3: expected 2 columns"),
        arguments("a,\"1\n2\"\nb,\"secret\nc,3\n", "line 3: a quote is misplaced or not closed"),
        arguments("a,1\n,secret\n", "line 2: the key is empty"),
        arguments("Prices,\nkey,value\na,secret\n", "line 2: a header must be the first row"),
        arguments("a,b;secret\n", "Choose one with --delimiter"),
        arguments("a,\tsecret\nb,\t2\n", "seems to be ',', but the rows also have a stray tab"),
        arguments("a;secret\t\nb\t;2\n", "seems to be ';', but the rows also have a stray tab"),
        arguments("Prices\na,secret\n", "Remove the row if it is a title"),
        arguments("a,1\nb,sec\0ret\n", "standard input has a NUL character"),
        arguments("a,1\nb," + "x".repeat(Limits.MAX_VALUE_BYTES + 1), "line 2: the value has"),
        arguments(
            "{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":\"secret",
            "line 2: the file ends"),
        arguments("{\"key\":\"a\",\"value\":secret}", "line 1: invalid JSON"),
        arguments("{\"key\":\"a\",\"value\":\"secret\",\"ttl\":5}", "unknown field \"ttl\""),
        arguments("{\"key\":\"a\",\"value\":\"\",\"expiresAfterMillis\":0}", "must be from 1"),
        arguments("{\"key\":\"a\",\"version\":1}", "exactly one of \"value\""),
        arguments("{\"key\":\"a\",\"value\":\"\\ud800\"}", "unpaired surrogate"),
        arguments("[{\"key\":\"a\",\"value\":\"secret\"}]", "consul kv export"));
  }

  @ParameterizedTest(name = "{1}")
  @MethodSource("badFiles")
  void aBadFileIsRejectedWithItsLineAndCauseBeforeAnyWrite(String file, String message) {
    Run run = importText(file);
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains(message, "Nothing was imported").doesNotContain("secret");
    assertThat(contents()).isEmpty();
  }

  @Test
  void anEncodingComesFromTheByteOrderMarkOrTheOption() {
    kv("a;1,5\nb;K\u00e4se\n".getBytes(ISO_8859_1), "import", "--encoding", "windows-1252", "-");
    kv("\uFEFFc\t\u00fc\r\n".getBytes(UTF_16LE), "import", "-");
    kv("d,\u4e00\n".getBytes(UTF_16LE), "import", "--encoding", "UTF-16LE", "-");
    assertThat(contents()).isEqualTo("a=1,5 b=K\u00e4se c=\u00fc d=\u4e00");
  }

  @Test
  void theLastRowOfAKeyWinsAcrossBatchesAndAnErrorAtTheEndWritesNothing() {
    String rows = IntStream.range(0, 6_000).mapToObj(i -> i % 2 + "," + i).collect(joining("\n"));
    assertThat(importText(rows + "\nbroken").err()).contains("line 6001");
    assertThat(contents()).isEmpty();
    assertThat(importText(rows).err()).contains("5998 keys occurred before");
    assertThat(contents()).isEqualTo("0=5998 1=5999");
  }

  @Test
  void quotesAreDataOrQuotingAsTheOptionSays() {
    byte[] file = "a\t\"PAID\"\nb\t\"\nc\t\"\n".getBytes(UTF_8);
    kv(file, "import", "--quoting", "-");
    assertThat(contents()).isEqualTo("a=PAID b=\nc\t");
    kv(file, "import", "--no-quoting", "-");
    assertThat(contents()).isEqualTo("a=\"PAID\" b=\" c=\"");
    deleteAll();
    kv(
        "\"\t\"Hi,\" he said\n\uD83D\uDC00\t\uD83D\uDC00\n".getBytes(UTF_8),
        "import",
        "--no-quoting",
        "-");
    assertThat(contents()).isEqualTo("\"=\"Hi,\" he said \uD83D\uDC00=\uD83D\uDC00");
  }

  static List<Arguments> surprisingFiles() {
    return List.of(
        arguments("key, value\na, 1", "1 key had a space"),
        arguments("a,1\nb,2\t\nc\u00a0,3\n", "2 keys had a space, a tab or an invisible character"),
        arguments("b,1\na,2\nb,3\n", "1 key occurred before in the file; the last row wins"),
        arguments("", "standard input is empty"));
  }

  @ParameterizedTest(name = "{index}: {1}")
  @MethodSource("surprisingFiles")
  void paddingRepeatedKeysAndAnEmptyFileProduceOnlyWarnings(String file, String warning) {
    Run run = importText(file);
    assertThat(run.exitCode()).isZero();
    assertThat(run.err()).contains("warning: " + warning);
  }

  @Test
  void aDeclaredHeaderDeterminesTheColumnOrder() {
    Run run = kv("Value,Name\n1,a\n".getBytes(UTF_8), "import", "--header", "-");
    assertThat(run.err()).isEqualTo("imported 1 key\n");
    run = kv("name,value\n".getBytes(UTF_8), "import", "--no-header", "-");
    assertThat(run.err()).isEqualTo("imported 1 key\n");
    assertThat(contents()).isEqualTo("a=1 name=value");
  }

  @Test
  void aFirstColumnNamedValueIsUsedAsTheKeyOnlyWithForce() {
    byte[] file = "value,label\nde,Germany\n".getBytes(UTF_8);
    assertThat(kv(file, "import", "--header", "-").err()).contains("first column", "--force");
    assertThat(contents()).isEmpty();
    kv(file, "import", "--header", "--force", "-");
    assertThat(contents()).isEqualTo("de=Germany");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a,1\n\uFEFFb,2\n",
        "a\t1\r\n\uFEFFb\t2\r\n",
        "a,1\n\uFEFF\"b,\",2\n",
        "a,1\n\"\uFEFFb\",2\n",
        "a,1\n\uFEFF",
        "key,value\n\uFEFFkey,value\n",
        "value,key\n\uFEFF1,a\n",
        "value,key\n1,\uFEFFa\n",
        "{\"key\":\"a\",\"value\":\"1\"}\n\uFEFF{\"key\":\"b\",\"value\":\"2\"}\n"
      })
  void aByteOrderMarkAtTheStartOfALaterRowOrOfACsvKeyIsRejected(String file) {
    Run run = kv(("\uFEFF" + file).getBytes(UTF_8), "import", "--force", "-");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("line 2: there is a byte order mark", "Remove it");
    assertThat(contents()).isEmpty();
  }

  @Test
  void aByteOrderMarkInAValueOrInAnExportedKeyIsKept() {
    importText("a,\"1\n\uFEFF2\"\nb,\uFEFF3\n");
    importText("value,key\n\"\uFEFF4\",c\n");
    client.put("\uFEFFd", "\uFEFF<\u2028");
    String all = "a=1\n\uFEFF2 b=\uFEFF3 c=\uFEFF4 \uFEFFd=\uFEFF<\u2028";
    assertThat(contents()).isEqualTo(all);

    byte[] export = kv(new byte[0], "export").bytes();
    deleteAll();
    kv(export, "import", "-");
    assertThat(contents()).isEqualTo(all);
  }

  static List<Arguments> lossyFiles() {
    return List.of(
        arguments("{\"kvs\":[{\"key\":\"YQ==\",\"value\":\"MQ==\",\"lease\":7587}]}", "etcd lease"),
        arguments("[{\"key\":\"a\",\"flags\":42,\"value\":\"MQ==\"}]", "Consul flags"),
        arguments("key,value\na,1\nname,value\nb,2\n", "line 3: the row looks like a header"),
        arguments("{\"kvs\":[{\"key\":\"YQ==\"}],\"count\":1}", "--keys-only"),
        arguments("{\"kvs\":[{\"key\":\"YQ==\",\"value\":\"MQ==\"}],\"more\":true}", "--limit"),
        arguments(
            "[{\"key\":\"a\",\"flags\":0},{\"key\":\"a\",\"flags\":0,\"namespace\":\"test\"}]",
            "several Consul namespaces"));
  }

  @ParameterizedTest(name = "{1}")
  @MethodSource("lossyFiles")
  void aDumpThatWouldLoseDataIsImportedOnlyWithForce(String file, String cause) {
    Run run = importText(file);
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains(cause, "--force");
    assertThat(contents()).isEmpty();
    assertThat(kv(file.getBytes(UTF_8), "import", "--force", "-").err()).contains("warning: ");
    assertThat(contents()).startsWith("a=");
  }

  @Test
  void aHeldLockIsSkippedAndAllOtherKeysAreReplaced() throws InterruptedException {
    client.put("plain", "exported");
    client.put("ttl", "exported", Expiry.after(Duration.ofHours(1)));
    KvLock lock = new KvLock(client, "lock", Duration.ofMinutes(1));
    try (KvLock.Held held = lock.acquire()) {
      byte[] file = kv(new byte[0], "export").bytes();
      client.put("plain", "changed");
      client.put("ttl", "changed", Expiry.after(Duration.ofHours(1)));

      assertThat(kv(file, "import", "-").err())
          .contains("skipped 1 leased key;")
          .endsWith("imported 2 keys\n");

      assertThat(client.get(held.key()).leased()).isTrue();
      assertThat(client.get(held.key()).version()).isEqualTo(held.token());
      assertThat(contents()).endsWith("plain=exported ttl=exported");
    }
  }

  @Test
  @Slow
  void aKeyThatGetsALeaseDuringTheImportIsNotReplaced() {
    client.put("a", "old");
    try (Lease lease = client.lease(Duration.ofMinutes(1))) {
      for (int i = 0; i < 10; i++) {
        CompletableFuture<Run> run =
            CompletableFuture.supplyAsync(() -> importText("a,1"), Thread.ofPlatform()::start);
        while (!run.isDone()) {
          client.put("a", "held", lease);
          assertThat(client.get("a").valueAsString()).isEqualTo("held");
          client.put("a", "free");
        }
        assertThat(run.join().exitCode()).as(run.join().err()).isZero();
      }
    }
  }

  @Test
  void theDelayOfAJobIsWrittenBeforeTheJobWhateverItsSize() throws InterruptedException {
    KvWorkQueue queue = new KvWorkQueue(client, "jobs", Duration.ofMinutes(1));
    for (int bytes : new int[] {1, 300_000, Limits.MAX_VALUE_BYTES}) {
      // Releases up to 0.15.0 stored a delay as a second key.
      String job = "jobs#0000001700000000000-" + UUID.randomUUID();
      client.put(job, "x".repeat(bytes));
      client.put(job + "/worker", "", Expiry.after(Duration.ofDays(7)));
    }
    byte[] file = kv(new byte[0], "export").bytes();
    deleteAll();

    assertThat(kv(file, "import", "-").err()).endsWith("imported 6 keys\n");

    try (var entries = client.scan(KeyRange.all())) {
      assertThat(
              entries
                  .sorted(Comparator.comparingLong(Entry::version))
                  .map(entry -> entry.expiresAfter().isPresent()))
          .containsExactly(true, true, true, false, false, false);
    }
    assertThat(queue.tryTake(Duration.ZERO)).isEmpty();
  }

  @Test
  void anInterruptedImportReportsHowFarItGot() throws Exception {
    String nobody = "127.0.0.1:" + FreePorts.next();
    FutureTask<Run> task =
        new FutureTask<>(() -> kv("a,1".getBytes(UTF_8), "import", "--endpoints", nobody, "-"));
    Thread importer = new Thread(task);
    importer.start();
    await().until(() -> Arrays.toString(importer.getStackTrace()).contains("RowWriter.await"));
    importer.interrupt();
    Run run = task.get();
    assertThat(run.exitCode()).isEqualTo(4);
    assertThat(run.err()).contains("stopped after 0 of 1 keys and can be run again: interrupted");
  }

  @Test
  void anImportWithoutAClusterReportsThatNothingWasWritten() {
    Run run =
        kv(
            "a,1".getBytes(UTF_8),
            "import",
            "--endpoints",
            "127.0.0.1:1",
            "--timeout",
            "100ms",
            "-");
    assertThat(run.exitCode()).isEqualTo(3);
    assertThat(run.err()).contains("stopped after 0 of 1 keys and can be run again");
  }

  @Test
  void helpWorksForANestedSubcommand() {
    assertThat(Run.kv("help", "member", "add").out()).contains("Usage: kv member add");
  }
}
