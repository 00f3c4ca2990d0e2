package io.ratiskv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.ratis.storage.NewCluster;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.RatisMapping;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.server.config.TestHooks;
import io.ratiskv.statemachine.EntryMessage;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotSource;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.snapshot.SnapshotContent;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a server prepares and checks its data directory before it starts Raft. */
class KvServerTest {
  @TempDir Path directory;

  private final Member self = new Member("n1", endpoint(), endpoint());

  @Test
  void onlyTheTestHookSkipsTheCheckForAFormerCluster() throws IOException {
    Consumer<String> failAtCheck =
        status -> {
          if (status.contains("no existing cluster")) {
            throw new IllegalStateException(status);
          }
        };
    System.clearProperty(TestHooks.SKIP_FORMER_CLUSTER_CHECK);
    try {
      assertThatThrownBy(
              () -> KvServer.start(config(false), KvServerTest::fail, peer -> true, failAtCheck))
          .hasMessage("checking that no existing cluster has this server as a member");
    } finally {
      System.setProperty(TestHooks.SKIP_FORMER_CLUSTER_CHECK, "true");
    }

    KvServer.start(config(false), KvServerTest::fail, peer -> true, failAtCheck).close();
  }

  @Test
  void aServerThatJoinsRemovesWhatAnInterruptedBootstrapLeft() throws Exception {
    try (DataDirectory data =
        DataDirectory.open(directory.resolve("n1"), new ServerIdentity("c", "n1"))) {
      NewCluster.write(data, data.incarnation(), List.of(RatisMapping.peer(self)));
    }
    Path raft = directory.resolve("n1").resolve("raft");
    assertThat(raft).isNotEmptyDirectory();
    // The start blocks, because it waits for the leader of a cluster that does not exist.
    CompletableFuture<Throwable> end = new CompletableFuture<>();
    Thread server = new Thread(() -> end.complete(catchThrowable(() -> start(true))));
    server.start();
    try {
      await().atMost(Duration.ofSeconds(60)).until(() -> isEmptyDirectory(raft));
    } finally {
      server.interrupt();
    }
    assertThat(end.get(60, TimeUnit.SECONDS)).isInstanceOf(IOException.class);
  }

  @Test
  void aRestoredDirectoryWithoutItsSnapshotDoesNotStartAsAnEmptyCluster() throws IOException {
    Files.delete(restoreSnapshot());

    assertThatThrownBy(() -> start(false))
        .isInstanceOfSatisfying(
            DataDirectoryException.class, e -> assertThat(e.isDataLost()).isTrue())
        .hasMessageContaining("found neither");
  }

  @Test
  void aRestoredDirectoryWithACorruptSnapshotIsRejectedUntilTheFileIsIntact() throws IOException {
    Path snapshot = restoreSnapshot();
    byte[] intact = Files.readAllBytes(snapshot);
    Files.write(snapshot, Arrays.copyOf(intact, intact.length - 1));

    assertThatThrownBy(() -> start(false))
        .isInstanceOfSatisfying(
            DataDirectoryException.class, e -> assertThat(e.isDataLost()).isTrue())
        .hasMessageContaining("snapshot.4_11: expected an intact snapshot");

    Files.write(snapshot, intact);
    try (KvServer server = KvServer.start(config(false), KvServerTest::fail)) {
      await().atMost(Duration.ofSeconds(60)).until(() -> server.status().now().getReady());
    }
  }

  /** Restores the server's data directory, and returns its only snapshot. */
  private Path restoreSnapshot() throws IOException {
    NewCluster.create(
        "c",
        List.of(RatisMapping.peer(self)),
        SnapshotSource.of(KvState.empty().view(4, 11)),
        directory.resolve("new"));
    Files.move(directory.resolve("new").resolve("n1"), directory.resolve("n1"));
    try (Stream<Path> files = Files.walk(directory.resolve("n1"))) {
      return files.filter(file -> file.endsWith("snapshot.4_11")).findFirst().orElseThrow();
    }
  }

  @Test
  void aServerStopsEvenIfAnEntryFailsWhileRatisWaitsForIt() throws Exception {
    CompletableFuture<Fatal.Reason> failed = new CompletableFuture<>();
    CompletableFuture<Void> mayReturn = new CompletableFuture<>();
    KvServer server =
        KvServer.start(
            config(false),
            (reason, message, cause) -> {
              failed.complete(reason);
              mayReturn.join();
            });
    await().until(() -> server.status().now().getReady());
    EntryListener failing =
        new EntryListener() {
          @Override
          public void started(KvState state) {
            throw new IllegalStateException("expected by the test");
          }
        };
    var _ = server.status().raft().submit(new EntryMessage(LogEntry.getDefaultInstance(), failing));
    assertThat(failed.get(60, TimeUnit.SECONDS)).isEqualTo(Fatal.Reason.APPLY_FAILED);

    FutureTask<Boolean> kill =
        new FutureTask<>(() -> {
          server.kill();
          return true;
        });
    new Thread(kill).start();
    await()
        .until(() ->
            Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .anyMatch(frame -> frame.getMethodName().equals("stopAndJoin")));
    mayReturn.complete(null);

    assertThat(kill.get(60, TimeUnit.SECONDS)).isTrue();
    await()
        .until(() ->
            Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .noneMatch(name ->
                    name.startsWith(
                        server.status().raft().ratisMemberId() + "-StateMachineUpdater")));
  }

  /** On a first start, minutes can pass between checking the ports and binding them. */
  @Slow
  @Test
  void aRaftPortTakenDuringStartupThrowsInsteadOfExitingTheProcess() {
    ServerConfig config =
        ServerConfig.builder("c", "n1", List.of(self), directory.resolve("n1"))
            // The HTTP port is bound first, so it occupies the Raft port.
            .http(self.raft())
            .build();
    assertThatThrownBy(() -> KvServer.start(config, KvServerTest::fail))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("can't listen")
        .hasMessageContaining(":" + self.raft().port());
    assertThatCode(() -> start(false)).doesNotThrowAnyException();
  }

  /** In an embedded server, Ratis keeps running after a failure and may empty that file. */
  @Slow
  @Test
  void aFileOfMembersEmptiedAfterAFailureIsRestoredForTheNextStart() throws IOException {
    KvServer server = KvServer.start(config(false), KvServerTest::fail);
    Path members;
    try (Stream<Path> files = Files.walk(directory)) {
      members = files.filter(file -> file.endsWith("raft-meta.conf")).findFirst().orElseThrow();
    }
    await().atMost(Duration.ofSeconds(60)).until(() -> server.status().now().getReady());
    Files.writeString(members, "");
    server.kill();
    assertThat(members).isNotEmptyFile();
    start(false);
  }

  @Test
  void aServerWhoseLogIsClosedStillReportsItsStatus() throws IOException {
    KvServer server = KvServer.start(config(false), KvServerTest::fail);
    server.close();

    assertThat(server.status().now().getReady()).isFalse();
  }

  @Test
  void aLongStepShowsItsProgressInTheMetricsUntilItEnds() throws IOException {
    try (KvServer server = KvServer.start(config(false), KvServerTest::fail)) {
      try (SnapshotContent snapshot = server.status().raft().openSnapshot()) {
        assertThat(snapshot.bytes().readNBytes(10)).hasSize(10);
        assertThat(stepDoneBytes(server)).isEqualTo(10);
      }
      assertThat(stepDoneBytes(server)).isZero();
    }
  }

  private static double stepDoneBytes(KvServer server) {
    var metric = (GaugeSnapshot) server.metrics().scrape("ratiskv_step_done_bytes"::equals).get(0);
    return metric.getDataPoints().get(0).getValue();
  }

  private static void fail(Fatal.Reason reason, String message, Throwable cause) {
    throw new AssertionError(message, cause);
  }

  private void start(boolean joins) throws IOException {
    KvServer.start(config(joins), KvServerTest::fail).close();
  }

  private ServerConfig config(boolean joins) {
    return ServerConfig.builder("c", "n1", List.of(self), directory.resolve("n1"))
        .joins(joins)
        .build();
  }

  private static boolean isEmptyDirectory(Path path) throws IOException {
    if (Files.notExists(path)) {
      return false;
    }
    try (Stream<Path> files = Files.list(path)) {
      return files.findAny().isEmpty();
    }
  }

  static Member.Endpoint endpoint() {
    return new Member.Endpoint("127.0.0.1", FreePorts.next());
  }
}
