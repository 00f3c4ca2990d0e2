package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import io.ratiskv.cli.connection.Endpoints;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.server.LocalServers;
import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.recipes.KvLock;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests conditions, deletes, increments, scans and transactions against a single server. */
class DataCommandsTest {
  private static final String VERSION = "\"version\":\\d+";

  private static LocalServers servers;
  private static Map<String, String> environment;

  @BeforeAll
  static void start(@TempDir Path directory) {
    List<Integer> ports = FreePorts.next(2);
    Member member =
        new Member(
            "n1",
            new Member.Endpoint("127.0.0.1", ports.get(0)),
            new Member.Endpoint("127.0.0.1", ports.get(1)));
    Shell shell =
        new Shell(
            new ByteArrayInputStream(new byte[0]),
            System.out,
            System.err,
            Map.of(),
            false,
            false,
            "kv");
    ServerConfig config =
        ServerConfig.builder("test", "n1", List.of(member), directory.resolve("n1")).build();
    servers = LocalServers.start(shell, List.of(config));
    environment = Map.of(Endpoints.VARIABLE, member.client().toString());
    assertThat(kv("status", "--wait", "60s").exitCode()).isZero();
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  @BeforeEach
  void deleteAll() {
    assertThat(kv("delete", "--all").exitCode()).isZero();
  }

  @Test
  void getPrintsALineForEachOfSeveralKeys() {
    kv("put", "a", "1");
    kv("put", "b", "2");
    assertThat(kv("get", "b", "none", "a"))
        .isEqualTo(new Result(1, "b\t2\na\t1\n", "no such key: none\n"));
  }

  @Test
  void aTerminalShowsTheControlCharactersThatAPipeReceives() {
    String key = "k\7";
    String value = "\033[2K\177\233é\t\n";
    String shown = "\\x1b[2K\\x7f\\xc2\\x9bé\t\n";
    kv("put", key, value);

    assertThat(kv("get", key).out()).isEqualTo(value);
    assertThat(kv("scan").out()).isEqualTo(key + "\t" + value.replace("\n", "\\x0a") + "\n");
    assertThat(kv("export").out()).contains("\\u001b[2K\177\233é");
    assertThat(Run.onTerminal(environment, "get", key).out()).isEqualTo(shown);
    String line = "k\\x07\t" + shown.replace("\n", "\\x0a") + "\n";
    assertThat(Run.onTerminal(environment, "scan").out()).isEqualTo(line);
    assertThat(Run.onTerminal(environment, "txn", "get", key).out()).isEqualTo(line);
    assertThat(
            List.of(
                Run.onTerminal(environment, "export"),
                Run.onTerminal(environment, "scan", "--json")))
        .as("JSON stays valid")
        .allSatisfy(run -> assertThat(run.out()).contains("\\u001b[2K\\u007f\\u009bé"));
  }

  @Test
  void writesPrintTheirResultsAsJson() {
    assertThat(kv("put", "w/a", "five5", "--json").out())
        .matches("\\{\"key\":\"w/a\",\"version\":\\d+,\"length\":5}\n");
    assertThat(kv("append", "w/a", "6", "--json").out()).endsWith("\"length\":6}\n");
    assertThat(kv("txn", "--json", "increment", "w/b", "7").out())
        .matches("\\{\"key\":\"w/b\",\"version\":\\d+,\"value\":\"7\"}\n");
    assertThat(kv("txn", "get", "w/a", "--json").out()).endsWith("\"value\":\"five56\"}\n");
    assertThat(kv("delete", "--prefix", "w/", "--json").out()).isEqualTo("{\"deleted\":2}\n");
  }

  @Test
  void jsonOutputKeepsUtf8TextAndEncodesOtherBytesInBase64() {
    kv("put", "é", "say \"hi\"");
    Run.kv(environment, new byte[] {(byte) 0xff, 0}, "put", "f");
    assertThat(kv("get", "--json", "é").out())
        .matches("\\{\"key\":\"é\"," + VERSION + ",\"value\":\"say \\\\\"hi\\\\\"\"}\n");
    assertThat(kv("scan", "--json", "f").out())
        .matches("\\{\"key\":\"f\"," + VERSION + ",\"valueBase64\":\"/wA=\"}\n");
    assertThat(kv("scan", "--json", "--keys", "f").out())
        .matches("\\{\"key\":\"f\"," + VERSION + "}\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"put", "append"})
  void aWriteWhoseConditionFailsReportsTheCurrentVersion(String write) {
    assertThat(kv(write, "k", "x", "--if-exists"))
        .isEqualTo(new Result(9, "", "not applied: no such key: k\n"));
    assertThat(kv(write, "k", "x", "--if-absent")).isEqualTo(new Result(0, "", ""));
    String version = version("k");
    assertThat(kv(write, "k", "y", "--if-absent"))
        .isEqualTo(new Result(9, "", "not applied: k has version " + version + "\n"));
    assertThat(kv("get", "k").out()).isEqualTo("x");
    assertThat(kv(write, "k", "y", "--if-version", version).exitCode()).isZero();
    assertThat(kv(write, "k", "z", "--if-version", version).exitCode()).isEqualTo(9);
  }

  @Test
  void deleteDistinguishesSuccessAMissingKeyAndAFailedCondition() {
    kv("put", "k", "x");
    String version = version("k");
    assertThat(kv("delete", "k", "--if-version", "1"))
        .isEqualTo(new Result(9, "", "not applied: k has version " + version + "\n"));
    assertThat(kv("delete", "k", "--if-version", version)).isEqualTo(new Result(0, "", ""));
    assertThat(kv("delete", "k")).isEqualTo(new Result(1, "", "no such key: k\n"));
  }

  @Test
  void deleteOfARangePrintsHowManyKeysItDeleted() {
    for (String key : List.of("a/1", "a/2", "b", "c", "d")) {
      kv("put", key, "x");
    }
    assertThat(kv("delete", "--prefix", "a/")).isEqualTo(new Result(0, "2 keys deleted\n", ""));
    assertThat(kv("delete", "--from", "b", "--to", "c").out()).isEqualTo("1 key deleted\n");
    assertThat(kv("scan", "--keys").out()).isEqualTo("c\nd\n");
    assertThat(kv("delete", "--all").out()).isEqualTo("2 keys deleted\n");
  }

  @Test
  void deleteRejectsAnEmptyStartButNotAnOmittedOne() {
    kv("put", "k", "x");
    assertThat(kv("delete", "--from", "", "--to", "x").exitCode()).isEqualTo(2);
    assertThat(kv("delete", "--to", "x")).isEqualTo(new Result(0, "1 key deleted\n", ""));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-", "--", "-h", "--help", "-v", "--all", "--timeout=1ms", "@file"})
  void everyWordAfterTwoHyphensIsData(String word) {
    assertThat(kv("put", "--", word, word).exitCode()).isZero();
    assertThat(kv("append", "--", word, word).exitCode()).isZero();
    assertThat(kv("txn", "--", "append", word, word).exitCode()).isZero();
    assertThat(kv("get", "--", word).out()).isEqualTo(word.repeat(3));
    assertThat(kv("delete", "--", word)).isEqualTo(new Result(0, "", ""));
  }

  @Test
  void anOptionMayFollowAKeyWhoseValueIsOnStandardInput() {
    assertThat(Run.kv(environment, new byte[] {'x'}, "put", "k", "-v").out()).startsWith("1 byte");
    assertThat(Run.kv(environment, new byte[] {'y'}, "append", "k", "-").exitCode()).isZero();
    assertThat(kv("get", "k").out()).isEqualTo("xy");
  }

  @Test
  void deleteOnlyCountsInADryRun() {
    kv("put", "a", "x");
    kv("put", "b", "x");
    assertThat(kv("delete", "--prefix", "a", "--dry-run"))
        .isEqualTo(new Result(0, "1 key would be deleted\n", ""));
    assertThat(kv("delete", "--all", "--dry-run", "--json").out())
        .isEqualToIgnoringWhitespace("{\"wouldDelete\":2}");
    assertThat(kv("delete", "a", "--dry-run").exitCode()).isEqualTo(2);
    assertThat(kv("scan", "--keys").out()).isEqualTo("a\nb\n");
  }

  /** An empty prefix typically comes from {@code kv delete --prefix "$UNSET"} in a script. */
  @Test
  void deleteRejectsAnEmptyPrefix() {
    kv("put", "k", "x");
    assertThat(kv("delete", "--prefix", "").exitCode()).isEqualTo(2);
    assertThat(kv("get", "k").out()).isEqualTo("x");
  }

  @Test
  void incrementPrintsTheNewNumber() {
    assertThat(kv("increment", "n")).isEqualTo(new Result(0, "1\n", ""));
    assertThat(kv("increment", "n", "41").out()).isEqualTo("42\n");
    assertThat(kv("increment", "n", "-50").out()).isEqualTo("-8\n");
  }

  @Test
  void errorMessagesDoNotRevealStoredValues() {
    kv("put", "n", "s3cret");
    for (String command :
        List.of(
            "increment n",
            "txn increment n 1",
            "txn when n absent then get other",
            "put n x --if-absent",
            "append n x --if-version 1",
            "delete n --if-version 1")) {
      Result result = kv(command.split(" "));
      assertThat(result.exitCode()).as(command).isIn(3, 9);
      assertThat(result.out() + result.err()).as(command).doesNotContain("s3c");
    }
  }

  @Test
  void scanListsTheEntriesOfARangeInOrder() {
    for (String key : List.of("b", "a/2", "a/1", "c")) {
      kv("put", key, "<" + key + ">");
    }
    assertThat(kv("scan")).isEqualTo(new Result(0, "a/1\t<a/1>\na/2\t<a/2>\nb\t<b>\nc\t<c>\n", ""));
    assertThat(kv("scan", "a/", "--keys").out()).isEqualTo("a/1\na/2\n");
    assertThat(kv("scan", "--from", "a/2", "--to", "c", "--keys").out()).isEqualTo("a/2\nb\n");
    assertThat(kv("scan", "--descending", "--limit", "2", "--keys").out()).isEqualTo("c\nb\n");
    assertThat(kv("scan", "--count", "--from", "a/2").out()).isEqualTo("3\n");
    assertThat(kv("scan", "none")).isEqualTo(new Result(0, "", ""));
  }

  @ParameterizedTest
  @ValueSource(strings = {"scan", "scan --stale", "get a\tb c", "txn get a\tb get c"})
  void aValueWithLineBreaksDoesNotLookLikeFurtherKeys(String command) {
    kv("put", "a\tb", "\nto do:\r\nd\té");
    kv("put", "c", "done");

    Result lines = kv(command.split(" "));
    assertThat(lines.out()).isEqualTo("a\\x09b\t\\x0ato do:\\x0d\\x0ad\té\nc\tdone\n");
    assertThat(lines.err()).containsOnlyOnce("--json keeps them");
    assertThat(kv((command + " --json").split(" ")).out()).contains("\\nto do:\\r\\nd\\té");
  }

  @Test
  void aListOfKeysHasOneLineForAKeyWithALineBreak() {
    kv("put", "a\nb\tc", "1");
    Result keys = kv("scan", "--keys");
    assertThat(keys.out()).isEqualTo("a\\x0ab\tc\n");
    assertThat(keys.err()).contains("--json");
  }

  @Test
  void txnExecutesTheBranchThatItsConditionsSelect() {
    String[] sell =
        "txn when seat absent then put seat anna increment sold 1 else get seat get none"
            .split(" ");
    assertThat(kv(sell)).isEqualTo(new Result(0, "sold\t1\n", ""));
    assertThat(kv(sell))
        .isEqualTo(
            new Result(
                9,
                "seat\tanna\n",
                "no such key: none\na condition failed, so the operations after 'else' were executed\n"));
    assertThat(
            kv("txn", "when", "seat", "value", "anna", "when", "sold", "exists", "delete", "seat"))
        .isEqualTo(new Result(0, "", ""));
    assertThat(kv("scan").out()).isEqualTo("sold\t1\n");
  }

  @Test
  void txnDecrementsACounterOnlyWhileItIsPositive() {
    kv("put", "stock", "1");
    String[] sell = "txn when stock at-least 1 when sold at-most 9 increment stock -1".split(" ");
    assertThat(kv(sell)).isEqualTo(new Result(0, "stock\t0\n", ""));
    assertThat(kv(sell)).isEqualTo(new Result(9, "", "not applied: a condition failed\n"));
  }

  @Test
  void aKeyExpiresAfterTheTtlSetByPutOrExpire() {
    String left = "\"expiresAfterMillis\":";
    assertThat(kv("put", "k", "v", "--ttl", "1h")).isEqualTo(new Result(0, "", ""));
    assertThat(kv("get", "k", "--json").out()).containsPattern(left + "3[56]\\d{5}}");
    assertThat(kv("expire", "k", "--never")).isEqualTo(new Result(0, "", ""));
    assertThat(kv("get", "k", "--json").out()).contains("\"v\"").doesNotContain(left);
    assertThat(kv("txn", "put", "k", "w", "expire", "k", "2h").exitCode()).isZero();
    assertThat(kv("get", "k", "--json").out()).containsPattern(left + "7[12]\\d{5}}");
    assertThat(kv("expire", "k", "--ttl", "1ms").exitCode()).isZero();
    await().until(() -> kv("get", "k").exitCode() == 1);
    assertThat(kv("expire", "k", "--ttl", "1s")).isEqualTo(new Result(1, "", "no such key: k\n"));
    assertThat(kv("get", "k").exitCode()).isEqualTo(1);
  }

  @Test
  void aStaleScanReportsTheTtlButAStaleGetDoesNotKnowIt() {
    kv("put", "k", "v", "--ttl", "1h");
    assertThat(kv("scan", "--stale", "--json").out()).contains("expiresAfterMillis");
    assertThat(kv("get", "k", "--stale", "--json").out()).endsWith("\"value\":\"v\"}\n");
    try (KvClient client =
        KvClient.builder().endpoints(environment.get(Endpoints.VARIABLE)).build()) {
      assertThatIllegalStateException().isThrownBy(client.stale().get("k").value()::expiresAfter);
    }
  }

  @Test
  void lockPassesTheFencingTokenAndKeyToItsCommand(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("printed");
    String script = "echo \"$KV_LOCK_TOKEN $KV_LOCK_KEY\" > " + file + "; exit 17";
    assertThat(kv("lock", "jobs/a", "--", "sh", "-c", script)).isEqualTo(new Result(17, "", ""));
    assertThat(Files.readString(file)).matches("\\d+ jobs/a#[0-9a-f-]+\n");
    assertThat(kv("scan")).isEqualTo(new Result(0, "", ""));
    assertThat(kv("lock", "jobs/a", "/no/such/command").exitCode()).isEqualTo(2);
  }

  @Test
  @SuppressWarnings("try") // The lock only has to be held.
  void lockDoesNotRunItsCommandWhileAnotherClientHoldsTheLock() throws InterruptedException {
    try (KvClient other =
            KvClient.builder().endpoints(environment.get(Endpoints.VARIABLE)).build();
        KvLock.Held held = new KvLock(other, "jobs/a", Duration.ofMinutes(1)).acquire()) {
      assertThat(kv("lock", "jobs/a", "true"))
          .isEqualTo(new Result(9, "", "not run: another process holds the lock jobs/a\n"));
    }
    assertThat(kv("lock", "jobs/a", "--wait", "1m", "true")).isEqualTo(new Result(0, "", ""));
  }

  @Slow
  @Test
  void benchMeasuresEachKindOfCall() {
    Result result =
        kv(
            "bench",
            "--mix=put,get,append,delete,increment,cas,scan",
            "--keys=100",
            "--warm=100ms",
            "--time=1s");
    assertThat(result.exitCode()).as(result.err()).isZero();
    assertThat(result.out())
        .contains("\nput ", "\nget ", "\nappend ", "\ndelete ", "\nincrement ", "\ncas ", "\nscan ")
        .contains("failed: none");
  }

  /** Returns the key's version, parsed from {@code kv get --json} as a script would. */
  private static String version(String key) {
    return kv("get", "--json", key).out().replaceFirst(".*\"version\":(\\d+).*\n", "$1");
  }

  private record Result(int exitCode, String out, String err) {}

  private static Result kv(String... arguments) {
    Run run = Run.kv(environment, new byte[0], arguments);
    return new Result(run.exitCode(), run.out(), run.err());
  }
}
