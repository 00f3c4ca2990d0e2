package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.ratiskv.cli.connection.Endpoints;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.server.LocalServers;
import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvFuture;
import io.ratiskv.client.RequestId;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.Limits;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the client commands against three servers in this JVM. */
@Slow
class KvClusterTest {
  private static LocalServers servers;
  private static Path directory;
  private static Map<String, String> environment;

  @BeforeAll
  static void start(@TempDir Path temporary) {
    directory = temporary;
    List<Integer> ports = FreePorts.next(6);
    List<Member> members =
        IntStream.range(0, 3)
            .mapToObj(i -> new Member("n" + i, at(ports.get(2 * i)), at(ports.get(2 * i + 1))))
            .toList();
    servers =
        LocalServers.start(
            new Shell(
                new ByteArrayInputStream(new byte[0]),
                System.out,
                System.err,
                Map.of(),
                false,
                false,
                "kv"),
            members.stream().map(member -> config(member, members, directory)).toList());
    environment =
        Map.of(
            Endpoints.VARIABLE,
            members.stream()
                .map(member -> member.client().toString())
                .collect(Collectors.joining(",")));
    assertThat(kv("status", "--wait", "60s").exitCode()).isZero();
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  @Test
  void getPrintsWhatPutWrote() {
    assertThat(kv("put", "greeting", "hello")).isEqualTo(new Result(0, "", ""));
    assertThat(kv("get", "greeting")).isEqualTo(new Result(0, "hello", ""));
    assertThat(kv("put", "greeting", "bye", "-v").out()).matches("3 bytes, version \\d+\n");
    assertThat(kv("get", "greeting", "-v").err()).matches("3 bytes, version \\d+\n");
  }

  @Test
  void getDistinguishesAMissingKeyFromAnEmptyValue() {
    assertThat(kv("get", "nobody")).isEqualTo(new Result(1, "", "no such key: nobody\n"));
    kv("put", "empty", "");
    assertThat(kv("get", "empty")).isEqualTo(new Result(0, "", ""));
  }

  @Test
  void getPrintsArbitraryBytesUnchanged() {
    byte[] value = new byte[Limits.MAX_VALUE_BYTES];
    new Random(11).nextBytes(value);
    assertThat(Run.kv(environment, value, "put", "binary").exitCode()).isZero();
    assertThat(Run.kv(environment, new byte[0], "get", "binary").bytes()).isEqualTo(value);
  }

  @Test
  void oversizedKeysAndValuesAreRejected() {
    byte[] value = new byte[Limits.MAX_VALUE_BYTES + 1];
    Run run = Run.kv(environment, value, "put", "large", "-");
    assertThat(run.exitCode()).isEqualTo(3);
    assertThat(run.err()).contains("1048576 bytes (not applied)");
    assertThat(kv("put", "", "x").exitCode()).isEqualTo(3);
    assertThat(kv("put", "k".repeat(4097), "x").err()).contains("4097", "(not applied)");
    assertThat(kv("get", "large").exitCode()).isEqualTo(1);
  }

  @Test
  void appendAddsToTheValue() {
    kv("append", "log", "a");
    assertThat(kv("append", "log", "bc", "-v").out()).matches("3 bytes, version \\d+\n");
    assertThat(kv("get", "log").out()).isEqualTo("abc");
  }

  @Test
  void appendWithLinesAppendsEachLine() {
    String lines =
        IntStream.range(0, 10_000).mapToObj(i -> "line " + i + "\n").collect(Collectors.joining());
    Run run = Run.kv(environment, lines.getBytes(UTF_8), "append", "lines", "--lines");
    assertThat(run.exitCode()).isZero();
    assertThat(run.out())
        .startsWith("10000 lines appended, " + lines.length() + " bytes; the value now has ");
    assertThat(kv("get", "lines").out()).isEqualTo(lines);
  }

  @Test
  void appendWithLinesStopsAtTheValueSizeLimit() {
    String line = "x".repeat(300_000) + "\n";
    Run run = Run.kv(environment, line.repeat(5).getBytes(UTF_8), "append", "full", "--lines");
    assertThat(run.exitCode()).isEqualTo(3);
    assertThat(run.out()).startsWith("3 lines appended");
    assertThat(run.err()).startsWith("error: line 4: ").contains("(not applied)");
  }

  @Test
  void statusAndSnapshotContactAllServers() {
    kv("put", "k", "v");
    Result status = kv("status");
    assertThat(status.exitCode()).isZero();
    assertThat(status.out())
        .contains("leader", "follower", "cluster test: ", "3 of 3 servers answered");
    for (String row : status.out().lines().toList().subList(1, 4)) {
      String one = row.split(" +", -1)[1];
      assertThat(kv("status", "--endpoints", one).out()).contains("3 of 3 servers answered");
      assertThat(kv("status", "--endpoints", one, "--json").out()).hasLineCount(1);
    }
    List<Long> applied = numbers(kv("status", "--json"), "appliedIndex");
    Result snapshot = kv("snapshot", "--json");
    assertThat(snapshot.exitCode()).isZero();
    List<Long> taken = numbers(snapshot, "snapshotIndex");
    assertThat(taken).hasSize(3).isEqualTo(numbers(kv("status", "--json"), "snapshotIndex"));
    for (int i = 0; i < taken.size(); i++) {
      assertThat(taken.get(i)).isGreaterThanOrEqualTo(applied.get(i));
    }
    for (String[] command :
        new String[][] {{"status"}, {"snapshot"}, {"member", "list"}, {"config"}}) {
      Result objects =
          kv(Stream.concat(Stream.of(command), Stream.of("--json")).toArray(String[]::new));
      assertThat(objects.out().lines())
          .hasSizeGreaterThanOrEqualTo(3)
          .allMatch(line -> line.startsWith("{\"") && line.endsWith("}"));
    }
  }

  /** Returns the value of a numeric JSON field for each server. */
  private static List<Long> numbers(Result json, String name) {
    return Pattern.compile("\"" + name + "\":(\\d+)")
        .matcher(json.out())
        .results()
        .map(found -> Long.valueOf(found.group(1)))
        .toList();
  }

  @Test
  void aBackupIsWrittenVerifiedAndRestored() throws IOException {
    kv("put", "kept", "value");
    String file = directory.resolve("backup").toString();
    Result backup = kv("backup", file);
    assertThat(backup.exitCode()).as(backup.err()).isZero();
    assertThat(backup.out()).startsWith(file + ": term ").contains(" keys, ", "epoch ");
    byte[] bytes = Files.readAllBytes(Path.of(file));

    // A second backup must not overwrite the file.
    Result again = kv("backup", file);
    assertThat(again.exitCode()).isEqualTo(2);
    assertThat(again.err()).contains("not overwritten");
    assertThat(Path.of(file)).hasBinaryContent(bytes);
    assertThat(kv("offline", "verify", file).out()).contains(": whole, term ");
    assertThat(kv("offline", "verify", file, "--json").out())
        .startsWith("{\"path\":\"" + file + "\",\"term\":")
        .contains("\"digest\":\"");

    // Restore into the data directories of a new cluster.
    String into = directory.resolve("restored").toString();
    String servers = "a=h1:1/h1:2,b=h2:1/h2:2";
    Result restored = kv("restore", file, "--into", into, "--servers", servers);
    assertThat(restored.exitCode()).as(restored.err()).isZero();
    assertThat(restored.out())
        .contains("cluster kv begins its epoch ")
        .contains("  kv server --id a --servers " + servers + " --data " + into + "/a")
        .contains("  kv server --id b --servers " + servers + " --data " + into + "/b");
    Result inspected = kv("offline", "inspect", into + "/a", into + "/b");
    assertThat(inspected.exitCode()).as(inspected.err()).isZero();
    assertThat(inspected.out()).contains("server b of cluster kv", "members     " + servers);
    assertThat(kv("offline", "inspect", into + "/a", into + "/b", "--json").out().lines())
        .hasSize(2)
        .last(STRING)
        .contains("\"server\":\"b\"", "\"members\":\"" + servers + "\"", "\"snapshots\":[{");
    assertThat(kv("offline", "verify", into + "/b").out()).contains(": whole, server b");
    assertThat(kv("restore", file, "--into", into, "--servers", servers).exitCode()).isEqualTo(7);

    // A corrupt backup fails both verification and restore.
    bytes[bytes.length / 2] ^= 0x20;
    Path damaged = Files.write(directory.resolve("damaged"), bytes);
    Result verified = kv("offline", "verify", damaged.toString());
    assertThat(verified.exitCode()).isEqualTo(7);
    assertThat(verified.err()).contains(damaged.toString(), "offset ", "expected ", "found ");
    String nowhere = directory.resolve("nowhere").toString();
    Result refused = kv("restore", damaged.toString(), "--into", nowhere, "--servers", servers);
    assertThat(refused.exitCode()).isEqualTo(7);
    assertThat(refused.err()).contains("nothing was restored: ");
    assertThat(Path.of(nowhere)).doesNotExist();
  }

  @Test
  void backupAndOfflineCommandsRejectUnusableInput() {
    assertThat(kv("offline", "inspect", directory.resolve("n0").toString()))
        .satisfies(result -> assertThat(result.exitCode()).isEqualTo(7))
        .extracting(Result::err)
        .asString()
        .contains("expected a data directory that no other server uses");
    assertThat(kv("offline", "verify", directory.resolve("none").toString()).exitCode())
        .isEqualTo(7);
    assertThat(
            kv(
                "restore",
                directory.resolve("none").toString(),
                "--into",
                "x",
                "--servers",
                "a=h:1/h:2"))
        .satisfies(result -> assertThat(result.exitCode()).isEqualTo(2))
        .extracting(Result::err)
        .asString()
        .contains("there is no file");
    String nobody = "127.0.0.1:" + FreePorts.next();
    Result unreached =
        kv(
            "backup",
            directory.resolve("b").toString(),
            "--endpoints",
            nobody,
            "--timeout",
            "200ms");
    assertThat(unreached.exitCode()).isEqualTo(3);
    assertThat(directory.resolve("b")).doesNotExist();
  }

  @Test
  void resolveReportsEachOutcomeByItsExitCode() {
    RequestId applied;
    RequestId failed;
    try (AsyncKvClient client =
        KvClient.builder()
            .endpoints(environment.get(Endpoints.VARIABLE).split(",", -1))
            .buildAsync()) {
      applied = idOf(client.put("resolved", "first"));
      failed = idOf(client.put("resolved", "second", If.absent()));
    }
    Result done = kv("resolve", applied.toString());
    assertThat(done.exitCode()).as(done.err()).isZero();
    assertThat(done.out()).startsWith("applied");
    assertThat(kv("resolve", failed.toString())).isEqualTo(new Result(3, "not applied\n", ""));
    Result lost = kv("resolve", new RequestId(applied.epoch() + 1, 1, 1, 0).toString());
    assertThat(lost.exitCode()).isEqualTo(4);
    assertThat(lost.out()).startsWith("unknown: ");
    assertThat(kv("resolve", "17").exitCode()).isEqualTo(2);

    Result rejected = kv("resolve", applied.toString(), "--cluster", "other");
    assertThat(rejected.exitCode()).as("a failed call is no verdict").isEqualTo(4);
    assertThat(rejected.err()).contains("still unknown", "kv resolve " + applied);
    assertThat(
            Run.onTerminal(environment, "resolve", applied.toString(), "--cluster", "other").err())
        .contains(": 'my tools (1)/kv' resolve " + applied);
  }

  private static RequestId idOf(KvFuture<?> write) {
    write.join();
    return write.requestId().orElseThrow();
  }

  @Test
  void theHelpExamplesOfTheDataCommandsRun() throws IOException {
    for (String command :
        List.of("put", "get", "append", "increment", "expire", "txn", "scan", "export", "delete")) {
      for (String[] example : HelpExamples.of(command)) {
        Result result = kv(example);
        // A key may be missing, or a condition may fail.
        assertThat(result.exitCode()).as("%s: %s", List.of(example), result.err()).isIn(0, 1, 9);
      }
    }
  }

  @Test
  void aServerOfAnotherClusterIsRejected() {
    Result result = kv("put", "k", "v", "--cluster", "other");
    assertThat(result.exitCode()).isEqualTo(3);
    assertThat(result.err()).contains("'test'").contains("(not applied)");
  }

  private record Result(int exitCode, String out, String err) {}

  private static Result kv(String... arguments) {
    Run run = Run.kv(environment, new byte[0], arguments);
    return new Result(run.exitCode(), run.out(), run.err());
  }

  private static Member.Endpoint at(int port) {
    return new Member.Endpoint("127.0.0.1", port);
  }

  private static ServerConfig config(Member member, List<Member> members, Path directory) {
    return ServerConfig.builder("test", member.id(), members, directory.resolve(member.id()))
        .build();
  }
}
