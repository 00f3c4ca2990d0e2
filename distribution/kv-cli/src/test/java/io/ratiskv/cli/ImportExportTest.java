package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.ratiskv.cli.connection.Endpoints;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.Limits;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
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
        "value\tkey\n1,5\ta\n\tb\n",
        "{\"key\":\"a\",\"version\":3,\"value\":\"1,5\"}\n\n{\"keyBase64\":\"Yg==\",\"value\":\"\"}",
        "{\"header\":{\"revision\":3},\"kvs\":[{\"key\":\"YQ==\",\"version\":1,\"value\":\"MSw1\"},"
            + "{\"key\":\"Yg==\"}],\"count\":2}",
        "[\n{\"key\":\"a\",\"flags\":0,\"value\":\"MSw1\"},{\"key\":\"b\",\"flags\":0,\"value\":\"\"}]"
      })
  void everyFormatGivesTheSameKeys(String file) {
    assertThat(importText(file).err()).endsWith("imported 2 keys\n");
    assertThat(contents()).isEqualTo("a=1,5 b=");
  }

  static List<Arguments> badFiles() {
    return List.of(
        arguments("a,1\n\nb,secret,3\n", "line 3: expected 2 columns"),
        arguments("a,\"1\n2\"\nb,\"secret\nc,3\n", "line 3: a quote is misplaced or not closed"),
        arguments("a,1\n,secret\n", "line 2: the key is empty"),
        arguments("Prices,\nkey,value\na,secret\n", "line 2: a header must be the first row"),
        arguments("a,b;secret\n", "Choose one with --delimiter"),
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
  void anEncodingIsDetectedOrNamedButNeverGuessed() {
    byte[] latin = "a;1,5\nb;K\u00e4se\n".getBytes(ISO_8859_1);
    assertThat(kv(latin, "import", "-").err()).contains("line 2: the text is not valid UTF-8");
    kv(latin, "import", "--encoding", "windows-1252", "-");
    kv("\uFEFFc\t\u00fc\r\n".getBytes(UTF_16LE), "import", "-");
    assertThat(contents()).isEqualTo("a=1,5 b=K\u00e4se c=\u00fc");
  }

  @Test
  void theLastRowOfAKeyWinsAcrossBatchesAndAnErrorAtTheEndWritesNothing() {
    String rows = IntStream.range(0, 6_000).mapToObj(i -> i % 2 + "," + i).collect(joining("\n"));
    assertThat(importText(rows + "\nbroken").err()).contains("line 6001");
    assertThat(contents()).isEmpty();
    importText(rows);
    assertThat(contents()).isEqualTo("0=5998 1=5999");
  }

  @Test
  void whatTheUserMayNotExpectIsReported() {
    assertThat(importText("key, value\na, 1").err()).contains("1 key had a space");
    assertThat(importText("{\"kvs\":[{\"key\":\"YQ==\",\"lease\":7587}]}").err())
        .contains("1 key had an etcd lease");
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
  void helpReachesASubcommandOfASubcommand() {
    assertThat(Run.kv("help", "member", "add").out()).contains("Usage: kv member add");
  }
}
