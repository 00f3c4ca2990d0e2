package io.ratiskv.it.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.Codec;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvFuture;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.Transaction;
import io.ratiskv.it.AppendLoad;
import io.ratiskv.it.Engines;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.JvmServers;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.protocol.v1.GetBootstrapStateRequest;
import io.ratiskv.recipes.KvLog;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests this version against the data and programs of earlier releases. It opens the data of every
 * release, and runs the programs of the previous one.
 */
@Slow
@ExtendWith(ServerDiagnostics.class)
class ReleaseIT {
  /** Shell commands for each kind of call. {@link #PRINTED} is their expected output. */
  private static final List<String> COMMANDS =
      List.of(
          "put a 1",
          "append a 2",
          "increment a 3",
          "put b 5 --ttl 1h --if-absent",
          "txn when a value 15 when c absent then put c ', ' get a else get b",
          "expire b --never",
          "lock jobs -- true",
          "delete c",
          "scan",
          "scan --count",
          "delete --prefix a",
          "get b");

  private static final String PRINTED = "15\na\t15\na\t15\nb\t5\n2\n1 key deleted\n5";

  /** The remaining TTL in a line of {@code kv scan --json}, which differs from run to run. */
  private static final String TTL = ",\"expiresAfterMillis\":[0-9]+";

  @TempDir Path folder;

  private KvProcesses servers;

  @BeforeEach
  void prepare() {
    servers = KvProcesses.prepare(folder.resolve("servers"));
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  @ParameterizedTest
  @EnumSource
  void aServerStartsFromTheDataDirectoryOfEachRelease(Release release) throws IOException {
    for (String recording : release.recordings()) {
      startFromData(release, recording, Engine.MEMORY, Engine.MEMORY);
      startFromData(release, recording, Engine.ROCKSDB);
    }
  }

  /** Starts a server from a copy of the release's data, once on each of the given engines. */
  private void startFromData(Release release, String recording, Engine... engines)
      throws IOException {
    String copy = recording + engines[0];
    release.copyData(recording, folder.resolve(copy));
    Member self = member("n1");
    ServerConfig.Builder config =
        ServerConfig.builder(Release.CLUSTER, "n1", List.of(self), folder.resolve(copy))
            // Each start waits for an election.
            .electionTimeout(Duration.ofMillis(200));
    for (int round = 0; round < engines.length; round++) {
      KvServer server = start(Engines.configure(config, engines[round]).build());
      try (KvClient kv = clientOf(self)) {
        assertTheFirstCallMayNeedTheNewestLevel(List.of(self.client().toString()));
        kv.put("~" + round, "write");
        assertThat(scan(self.client().toString()))
            .startsWith(withoutTtls(release.contents(recording)).toArray(String[]::new));
        assertThat(kv.get("~0").found()).isTrue();
      } finally {
        server.close();
      }
    }
  }

  private static void assertTheFirstCallMayNeedTheNewestLevel(List<String> endpoints) {
    Transaction large = new Transaction().when("~", If.notLeased()).putNext("~log/", new byte[0]);
    for (int i = 0; i < Limits.MAX_SMALL_TRANSACTION_PARTS; i++) {
      large.delete("~/" + i);
    }
    try (KvClient kv =
        KvClient.builder().endpoints(endpoints).timeout(Eventually.TIMEOUT).build()) {
      assertThat(kv.commit(large).applied()).isTrue();
    }
  }

  @Test
  void aServerWithOldDataRefusesToStartBesideAPeerThatCannotApplyItsEntries() throws IOException {
    Release.V0_9_0.copyData("", folder.resolve("data"));
    List<Member> members = List.of(member("n1"), member("n2"));
    ServerConfig config =
        ServerConfig.builder(Release.CLUSTER, "n1", members, folder.resolve("data")).build();
    AdminGrpc.AdminImplBase oldPeer =
        new AdminGrpc.AdminImplBase() {
          @Override
          public void getBootstrapState(
              GetBootstrapStateRequest request, StreamObserver<BootstrapState> out) {
            out.onNext(
                BootstrapState.newBuilder()
                    .setCluster(Release.CLUSTER)
                    .setServer("n2")
                    .setMember(true)
                    .setFeatureLevel(7)
                    .build());
            out.onCompleted();
          }
        };
    Server peer =
        NettyServerBuilder.forAddress(members.get(1).client().address())
            .addService(oldPeer)
            .build()
            .start();
    try {
      assertThatThrownBy(() -> start(config))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContainingAll("n2", "before 0.10.0", "stop all servers");
    } finally {
      peer.shutdownNow();
    }

    KvServer server = start(config);
    try {
      assertThat(scan(members.get(0).client().toString()))
          .isEqualTo(withoutTtls(Release.V0_9_0.contents("")));
    } finally {
      server.close();
    }
  }

  private static Member member(String id) {
    return Member.parse(id + "=127.0.0.1:" + FreePorts.next() + "/127.0.0.1:" + FreePorts.next());
  }

  private static KvServer start(ServerConfig config) throws IOException {
    return KvServer.start(
        config,
        (reason, message, cause) -> {
          throw new AssertionError(message, cause);
        });
  }

  private static List<String> scan(String endpoint) throws IOException {
    List<String> lines = run("scan", "--json", "--endpoints", endpoint);
    assertThat(lines)
        .filteredOn(line -> line.contains("snapshot/expiring"))
        .singleElement()
        .asString()
        .containsPattern(TTL);
    return withoutTtls(lines);
  }

  private static List<String> withoutTtls(List<String> lines) {
    return lines.stream().map(line -> line.replaceFirst(TTL, "")).toList();
  }

  @ParameterizedTest
  @EnumSource
  void aBackupOfTheReleaseBecomesAClusterWhoseQuorumServesEveryFeatureAtOnce(Release release)
      throws IOException {
    // Both engines write the same format.
    String recording = release.recordings().get(release.recordings().size() - 1);
    List<Member> members = Stream.of(servers.members().split(",")).map(Member::parse).toList();
    Path restored = folder.resolve("restored");
    run(
        "restore",
        release.file(recording + "backup").toString(),
        "--cluster=" + KvProcesses.CLUSTER,
        "--into=" + restored,
        "--servers=" + servers.members());
    List<ServerConfig> configs = new ArrayList<>();
    for (Member member : members) {
      ServerConfig.Builder config =
          ServerConfig.builder(
              KvProcesses.CLUSTER, member.id(), members, restored.resolve(member.id()));
      configs.add(Engines.configure(config, Engines.MIXED.of(configs.size(), 0)).build());
    }
    List<String> endpoints = members.stream().map(member -> member.client().toString()).toList();
    JvmServers cluster = new JvmServers();
    try (KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT)) {
      cluster.startTogether(configs.subList(1, 3));
      assertTheFirstCallMayNeedTheNewestLevel(endpoints);
      cluster.start(configs.get(0));
      for (String endpoint : endpoints) {
        Eventually.until(endpoint + " is ready", () -> admin.status(endpoint).ready());
      }

      assertThat(scan(String.join(",", endpoints)))
          .containsAll(
              withoutTtls(release.contents(recording)).stream()
                  .filter(line -> line.startsWith("{\"key\":\"snapshot/"))
                  .toList());
      Engines.awaitEqualBackups(endpoints);
      assertThat(cluster.halts).isEmpty();
    } finally {
      cluster.killAll();
    }
  }

  static Stream<Release> withContinuousBackups() {
    return Stream.of(Release.values()).filter(release -> release.compareTo(Release.V0_8_0) >= 0);
  }

  @ParameterizedTest
  @MethodSource("withContinuousBackups")
  void aContinuousBackupOfTheReleaseHasItsDataAndTheSameHistoryLines(Release release)
      throws IOException {
    Path continuous = folder.resolve("continuous");
    release.unpack("rocksdb-continuous.zip", continuous);

    run("offline", "verify", continuous.toString());
    assertThat(withoutTtls(run("export", "--backup", continuous.toString())))
        .containsAll(
            withoutTtls(release.contents("rocksdb-")).stream()
                .map(line -> line.replaceFirst(",\"version\":[0-9]+", ""))
                .toList());
    assertThat(run("history", continuous.toString(), "--json"))
        .filteredOn(line -> line.startsWith("{"))
        .isEqualTo(Release.withCurrentEscapes(release.history("rocksdb-")));
  }

  @ParameterizedTest
  @MethodSource("withContinuousBackups")
  void aContinuousBackupOfTheReleaseContinuesAndCopiesAnUndoOfItsHistoryFile(Release release)
      throws Exception {
    String continuous = folder.resolve("continuous").toString();
    release.unpack("continuous.zip", Path.of(continuous));
    release.copyData("", folder.resolve("data"));
    List<String> changes =
        release.history("").stream().filter(line -> line.startsWith("{\"key\":\"log/")).toList();
    Path history = Files.write(folder.resolve("history"), changes);
    Member self = member("n1");
    String endpoints = "--endpoints=" + self.client();
    KvServer server =
        start(
            ServerConfig.builder(Release.CLUSTER, "n1", List.of(self), folder.resolve("data"))
                .build());
    Process backup =
        KvProgram.start(folder.resolve("output"), "backup", "--continuous", continuous, endpoints);
    try {
      run("undo", history.toString(), endpoints);

      Eventually.eventually(
          "the backup has the undo",
          () ->
              assertThat(run("export", "--backup", continuous))
                  .anyMatch(line -> line.startsWith("{\"key\":\"snapshot/"))
                  .noneMatch(line -> line.startsWith("{\"key\":\"log/")));
    } finally {
      backup.destroyForcibly().waitFor();
      server.close();
    }
    assertThat(run("offline", "verify", continuous))
        .filteredOn(line -> line.contains("restorable"))
        .hasSize(1);
  }

  static Stream<Release> withCompactHistories() {
    return Stream.of(Release.values()).filter(release -> release.compareTo(Release.V0_9_0) >= 0);
  }

  @ParameterizedTest
  @MethodSource("withCompactHistories")
  void theCompactHistoryLinesOfTheReleaseAreStillWrittenAndUndone(Release release)
      throws IOException {
    for (String recording : release.recordings()) {
      Path continuous = folder.resolve(recording + "continuous");
      release.unpack(recording + "continuous.zip", continuous);
      List<String> lines = release.compactHistory(recording);
      assertThat(run("history", continuous.toString(), "--compact"))
          .filteredOn(line -> line.startsWith("{"))
          .isEqualTo(Release.withCurrentEscapes(lines));

      // Without the first lines, the earlier value can only come from the compact ones.
      List<String> appends = lines.stream().filter(line -> line.contains("\"appended\"")).toList();
      Path history = Files.write(folder.resolve("history"), appends);
      Path data = folder.resolve(recording + "data");
      release.copyData(recording, data);
      Member self = member("n1");
      KvServer server =
          start(ServerConfig.builder(Release.CLUSTER, "n1", List.of(self), data).build());
      try (KvClient kv = clientOf(self)) {
        run("undo", history.toString(), "--endpoints=" + self.client());

        assertThat(kv.get("snapshot/lines").valueAsString())
            .isEqualTo("snapshot 1\nsnapshot 2\nsnapshot 3\n");
      } finally {
        server.close();
      }
    }
  }

  private static KvClient clientOf(Member server) {
    String endpoint = server.client().toString();
    return KvClient.builder().endpoints(endpoint).timeout(Eventually.TIMEOUT).build();
  }

  /** Runs today's {@code kv}, checks that it succeeds, and returns its output. */
  private static List<String> run(String... arguments) throws IOException {
    KvProgram.Result result = KvProgram.runInProcess(Map.of(), arguments);
    assertThat(result.exitCode()).as(result.output()).isZero();
    return result.output().lines().toList();
  }

  /** Empties the store, and runs {@link #COMMANDS} in the {@code kv shell} of this class path. */
  private void assertEveryKindOfCallWorks(String classPath)
      throws IOException, InterruptedException {
    try (KvClient kv = servers.client().build()) {
      kv.deleteRange(KeyRange.all());
    }
    List<String> shell = List.of("shell", "--endpoints", servers.leader().endpoint());
    Path input = Files.write(folder.resolve("commands"), COMMANDS);
    Path output = folder.resolve("output");
    Process program =
        new ProcessBuilder(KvProgram.command(classPath, shell))
            .redirectInput(input.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    assertThat(program.waitFor(Eventually.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(Files.readString(output)).isEqualTo(PRINTED);
    assertThat(program.exitValue()).isZero();
  }

  @Test
  void aRollingUpgradeWithARollbackFailsOnlyTheAppendsToALogThatComeTooEarly() throws Exception {
    Release release = Release.previous();
    servers.runFrom(release.classPath());
    servers.startAll();
    assertEveryKindOfCallWorks(KvProgram.classPath());
    ServerProcess first = servers.leader();
    ServerProcess second = servers.allBut(first).get(0);
    ServerProcess last = servers.allBut(first).get(1);
    try (AppendLoad load = AppendLoad.start(3, servers::asyncClient);
        OldAppends old = new OldAppends(release, servers, folder.resolve("old"));
        KvClient kv = servers.client().build()) {
      KvLog<String> log = new KvLog<>(kv, "events", Codec.strings());
      Step work =
          () -> {
            load.awaitMore(100);
            old.append(100);
            assertOnlyAppendsFail(kv, log);
          };
      work.run();

      servers.runOn(Engines.MIXED);
      restart(first, KvProgram.classPath(), work);
      restart(second, KvProgram.classPath(), work);
      elect(second);
      work.run();
      assertTheBackupCommandWorks(release, second);

      restart(first, release.classPath(), work);
      restart(first, KvProgram.classPath(), work);

      // The client stays connected to the leader, so it has to be told of the new level.
      restart(last, KvProgram.classPath(), () -> {});
      Eventually.until("an append succeeds", () -> tryAppend(log));
      load.awaitMore(100);
      old.append(100);

      load.stop();
      assertThat(load.failures()).isEmpty();
      load.verify(kv);
      assertThat(old.end()).isEqualTo(kv.get(OldAppends.KEY).valueAsString());
      assertThat(log.read(0, 100)).map(KvLog.Item::value).containsExactly("in time");
      servers.awaitEqualDigests();
      assertThat(servers.unexpectedEnds()).isEmpty();
    }
    assertEveryKindOfCallWorks(release.classPath());
  }

  private interface Step {
    void run() throws Exception;
  }

  private void restart(ServerProcess server, String classPath, Step afterwards) throws Exception {
    server.stop();
    servers.runFrom(classPath);
    servers.start(server);
    servers.awaitUp(server);
    afterwards.run();
  }

  private static void elect(ServerProcess server) {
    try (KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT)) {
      Eventually.eventually(
          server.id() + " leads",
          () ->
              assertThatNoException()
                  .isThrownBy(() -> admin.transferLeadership(server.endpoint(), server.id())));
    }
  }

  /** Calls puts and appends without waiting, so that they would share batches. */
  private static void assertOnlyAppendsFail(KvClient kv, KvLog<String> log) {
    List<KvFuture<?>> puts = new ArrayList<>();
    List<KvFuture<?>> appends = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      puts.add(kv.async().put("beside/" + i, ""));
      appends.add(kv.async().commit(log.append(new Transaction(), "too early")));
    }
    puts.forEach(KvFuture::join);
    for (KvFuture<?> append : appends) {
      assertThatThrownBy(append::join)
          .cause()
          .hasMessageContaining("Upgrade all servers")
          .isInstanceOfSatisfying(
              RefusedException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
    }
  }

  private static boolean tryAppend(KvLog<String> log) {
    try {
      return log.append("in time") > 0;
    } catch (RefusedException e) {
      assertThat(e.code()).isEqualTo(RefusedException.Code.UNSUPPORTED);
      return false;
    }
  }

  private void assertTheBackupCommandWorks(Release release, ServerProcess server) throws Exception {
    Path output = folder.resolve("output");
    String file = folder.resolve("backup").toString();
    Process backup =
        release.start(List.of("backup", file, "--endpoints", server.endpoint()), output);
    assertThat(backup.waitFor(Eventually.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(backup.exitValue()).as(Files.readString(output)).isZero();
  }

  /** A process of the release that appends each line of its input to a key. */
  private static final class OldAppends implements AutoCloseable {
    static final String KEY = "old";

    private final StringBuilder lines = new StringBuilder();
    private final Path output;
    private final Process process;

    OldAppends(Release release, KvProcesses servers, Path output) throws IOException {
      this.output = output;
      List<String> command =
          List.of(
              "append",
              KEY,
              "--lines",
              "--endpoints",
              servers.all().stream().map(ServerProcess::endpoint).collect(Collectors.joining(",")));
      process =
          new ProcessBuilder(KvProgram.command(release.classPath(), command))
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .start();
    }

    void append(int count) throws IOException {
      for (int i = 0; i < count; i++) {
        String line = lines.length() + "\n";
        lines.append(line);
        process.getOutputStream().write(line.getBytes(UTF_8));
      }
      process.getOutputStream().flush();
    }

    /** Closes the input, checks that the program succeeded, and returns all lines. */
    String end() throws IOException, InterruptedException {
      process.getOutputStream().close();
      assertThat(process.waitFor(Eventually.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as(Files.readString(output)).isZero();
      return lines.toString();
    }

    @Override
    public void close() {
      process.destroyForcibly();
    }
  }
}
