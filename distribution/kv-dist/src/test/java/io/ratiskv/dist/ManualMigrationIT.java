package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the migration guide's script and commands, from {@code redis-server} to {@code kv dev}. */
@Slow
class ManualMigrationIT {
  private static final String SOURCE_URL = "redis://127.0.0.1:6379";
  private static final String TARGET_URL = "redis://127.0.0.1:7301";
  private static final String CONFLICT = ": Ratis KV has this key with another value or expiry";

  /** Defines {@code old} and {@code new}, which send commands to Redis and to Ratis KV. */
  private static final String SHELL =
      """
      export PATH="$PWD/bin:$PATH" KV_ENDPOINTS=127.0.0.1:$2
      source_port=$3 target_port=$4
      python3() { /usr/bin/python3 "$@"; }
      old() { REDISCLI_AUTH=secret redis-cli -e -p $source_port "$@"; }
      new() { redis-cli -e -p $target_port "$@"; }
      """;

  private static final List<Process> SERVERS = new ArrayList<>();

  @TempDir static Path folder;

  private static List<Manual.Command> commands;
  private static int clientPort;
  private static int sourcePort;
  private static int targetPort;

  @BeforeAll
  static void startServers() throws Exception {
    assumeThat(Programs.isOnPath("redis-server")).as("redis-server").isTrue();
    assumeThat(run("python3 -c 'import redis' || echo missing")).as("python3-redis").isEmpty();
    String page = Files.readString(Path.of("../../docs/migration.md"));
    Files.copy(Packages.TREE.resolve("examples/copy_redis.py"), folder.resolve("copy_redis.py"));
    commands = Manual.read(page).commands();

    int base = Ports.freeBlock(13_600);
    clientPort = base + 1;
    targetPort = base + 301;
    sourcePort = base + 304;
    Files.writeString(
        folder.resolve("redis.conf"),
        "bind 127.0.0.1\nport " + sourcePort + "\nrequirepass secret\nsave ''\n");
    start("redis-server", "redis.conf");
    // A file in the place of the cache keeps the launcher from creating class data archives.
    run("cp -r \"$1/bin\" .; ln -s \"$1/lib\" lib; touch cache");
    start(folder.resolve("bin/kv").toString(), "dev", "--port", "" + clientPort);
    run(
        """
        until old dbsize && new dbsize; do
          ((SECONDS < 90)) || { cat servers.log; exit 1; }
          sleep 0.2
        done
        """);
  }

  @AfterAll
  static void stopServers() throws InterruptedException {
    for (Process server : SERVERS) {
      server.destroy();
      server.waitFor();
    }
  }

  @BeforeEach
  void deleteAllKeys() throws Exception {
    run("old flushall; new flushall");
  }

  @Test
  void everyCommandPrintsTheOutputShownInTheManual() throws Exception {
    run("old set greeting hello; old incr visits; old hset cart:7 a 1; old -n 1 set greeting hi");

    assertThat(copy(1)).matches(commands.get(0).pattern());
    for (Manual.Command command : commands.subList(1, commands.size())) {
      assertThat(run(command.line())).matches(command.pattern());
    }

    assertThat(run("new mget greeting db1:greeting; new incr visits")).isEqualTo("hello\nhi\n2\n");
  }

  @Test
  void binaryKeysAndValuesUpToTheLimitArriveUnchanged() throws Exception {
    byte[] largest = new byte[1 << 20];
    new Random(1).nextBytes(largest);
    Files.write(folder.resolve("largest"), largest);
    String binary = "\"\\x00\\xff\\r\\n \"";
    run("old -x set largest < largest; old set empty ''");
    run("old --quoted-input set '%s' '%s'".formatted(binary, binary));

    assertThat(copy(0)).isEqualTo("3 copied, 0 already there, 0 not copied\n");

    assertThat(run("new --no-raw --quoted-input mget empty '" + binary + "'").lines())
        .containsExactly("1) \"\"", "2) " + binary);
    run("new get largest | cmp - <(cat largest; echo)");
  }

  @Test
  void aKeyKeepsItsRemainingTtlAndAPermanentKeyGetsNone() throws Exception {
    run("old set token a ex 3600; old set permanent b");

    copy(0);

    assertThat(Long.parseLong(run("new ttl token").strip())).isBetween(3_400L, 3_601L);
    assertThat(run("new ttl permanent")).isEqualTo("-1\n");
  }

  @Test
  void everyKeyThatRatisKvCannotStoreIsPrintedAndTheOthersAreCopied() throws Exception {
    String longKey = "k".repeat(4_097);
    run("old hset h a 1; old rpush l a; old sadd s a; old zadd z 1 a; old -n 15 xadd x '*' a 1");
    run("old setrange large 1048576 x; old set '' a; old set fine a; old set " + longKey + " a");

    assertThat(copy(1))
        .contains(
            "db0 b'h': its type is hash",
            "db0 b'l': its type is list",
            "db0 b's': its type is set",
            "db0 b'z': its type is zset",
            "db15 b'x': its type is stream",
            "db0 b'large': its value has 1048577 bytes",
            "db0 b'': ",
            "db0 b'" + longKey + "': ")
        .endsWith("\n1 copied, 0 already there, 8 not copied\n");

    assertThat(run("new keys '*'")).isEqualTo("fine\n");
  }

  @Test
  void aKeyThatExistsWithAnotherValueOrExpiryIsPrintedAndKept() throws Exception {
    run("old set value theirs; new set value ours");
    run("old set permanent a; new set permanent a ex 600");
    run("old set longer a ex 3600; new set longer a ex 600");
    run("old set db1:name first; old -n 1 set name second");

    assertThat(copy(1).lines())
        .containsExactlyInAnyOrder(
            "not copied: db0 b'value'" + CONFLICT,
            "not copied: db0 b'permanent'" + CONFLICT,
            "not copied: db0 b'longer'" + CONFLICT,
            "not copied: db1 b'name'" + CONFLICT,
            "1 copied, 0 already there, 4 not copied");

    assertThat(run("new mget value db1:name")).isEqualTo("ours\nfirst\n");
  }

  @Test
  void aSecondRunCopiesOnlyTheMissingKeysOfManyPages() throws Exception {
    run("old mset $(seq 1000); old expire 1 3600");
    assertThat(copy(0)).isEqualTo("500 copied, 0 already there, 0 not copied\n");
    run("new del 3 501 999");

    assertThat(copy(0)).isEqualTo("3 copied, 497 already there, 0 not copied\n");

    assertThat(run("old dbsize; new dbsize; new get 999")).isEqualTo("500\n500\n1000\n");
  }

  @Test
  void aUrlThatNamesADatabaseCopiesOnlyThatDatabase() throws Exception {
    run("old set a 0; old -n 1 set b 1; old -n 10 set c 10");

    assertThat(copy("/1", "", 0).lines())
        .containsExactly(
            "skipped: db0, because the URL names database 1",
            "skipped: db10, because the URL names database 1",
            "1 copied, 0 already there, 0 not copied");
    assertThat(run("new keys '*'")).isEqualTo("db1:b\n");

    copy("/0", "/0", 0);
    assertThat(run("new keys '*'").lines()).containsExactlyInAnyOrder("a", "db1:b");
  }

  @Test
  void aTargetUrlThatNamesAnotherDatabaseIsRejected() throws Exception {
    run("old set a 0");

    assertThat(copy("", "/1", 1)).contains("Ratis KV has only database 0");

    assertThat(run("new dbsize")).isEqualTo("0\n");
  }

  private static String copy(int exitCode) throws Exception {
    return copy("", "", exitCode);
  }

  /** Runs the page's first command with this test's servers, and returns its output. */
  private static String copy(String sourcePath, String targetPath, int exitCode) throws Exception {
    String line = commands.get(0).line();
    assertThat(line).endsWith(SOURCE_URL + " " + TARGET_URL);
    String command =
        line.replace(SOURCE_URL, "redis://:secret@127.0.0.1:" + sourcePort + sourcePath)
            .replace(TARGET_URL, "redis://127.0.0.1:" + targetPort + targetPath);
    return run("code=0; %s 2>&1 || code=$?; test $code = %d".formatted(command, exitCode));
  }

  private static String run(String script) throws Exception {
    return Bash.run(folder, SHELL + script, Packages.TREE, clientPort, sourcePort, targetPort);
  }

  private static void start(String... command) throws IOException {
    SERVERS.add(
        Programs.builder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(
                ProcessBuilder.Redirect.appendTo(folder.resolve("servers.log").toFile()))
            .start());
  }
}
