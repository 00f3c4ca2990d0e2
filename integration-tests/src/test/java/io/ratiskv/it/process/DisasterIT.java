package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.RequestId;
import io.ratiskv.client.Resolution;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.client.SessionExpiredException;
import io.ratiskv.it.AppendLoad;
import io.ratiskv.it.Eventually;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests restoring a cluster from a backup, and forking it after quorum loss. */
@Slow
@ExtendWith(ServerDiagnostics.class)
class DisasterIT {
  /** Longer than forking a cluster takes on a busy machine. */
  private static final Duration FORK = Duration.ofMinutes(3);

  @TempDir Path folder;

  private KvProcesses servers;

  @BeforeEach
  void start() throws IOException {
    servers = KvProcesses.start(folder);
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  @Test
  void aBackupTakenUnderLoadBecomesANewCluster() throws IOException {
    try (AppendLoad load = AppendLoad.start(3, servers::asyncClient);
        KvClient reader = servers.client().build()) {
      load.awaitMore(200);
      reader.put("before", "the backup");
      String file = folder.resolve("backup").toString();
      done("backup", file, "--endpoints", servers.leader().endpoint());
      reader.put("after", "the backup");
      load.awaitMore(200);
      load.stop();
      assertThat(load.failures()).isEmpty();
      load.verify(reader);

      // The new cluster has the same name, but new servers at different addresses.
      Path data = folder.resolve("new");
      try (KvProcesses restored = KvProcesses.prepare(data)) {
        done(
            "restore",
            file,
            "--cluster",
            KvProcesses.CLUSTER,
            "--into",
            data.toString(),
            "--servers",
            restored.members());
        restored.startAll();
        try (KvClient client = restored.client().build()) {
          assertThat(client.get("before").valueAsString()).isEqualTo("the backup");
          assertThat(client.get("after").found()).isFalse();
          client.put("new", "write");
          assertThat(client.get("new").version()).isGreaterThan(client.get("before").version());
          // The backup is a point-in-time copy, so its appended value is a prefix of the final one.
          assertThat(reader.get("shared").valueAsString())
              .startsWith(client.get("shared").valueAsString());
          restored.awaitEqualDigests();
        }
      }
    }
  }

  @Test
  void aClusterThatLostItsMajorityIsForkedFromTheMostAdvancedSurvivor() throws IOException {
    try (AppendLoad load = AppendLoad.start(3, servers::asyncClient);
        AsyncKvClient old = servers.client().timeout(FORK).buildAsync();
        KvClient reader = servers.client().build()) {
      load.awaitMore(200);
      old.put("old", "acknowledged").join();

      // One server is down and lagging. Of the other two, one loses its disk.
      ServerProcess behind = servers.follower();
      behind.kill();
      load.awaitMore(200);
      ServerProcess lost = servers.leader();
      ServerProcess survivor =
          servers.allBut(behind).stream().filter(each -> each != lost).findAny().orElseThrow();
      survivor.kill();
      CompletableFuture<?> pending = old.put("pending", "at the end");
      Eventually.until(
          "the leader without a majority steps down",
          () ->
              lost.status()
                  .filter(status -> status.raft().role() != ServerStatus.Role.LEADER)
                  .isPresent());
      lost.kill();

      // The fork chooses the data directory that has all acknowledged writes.
      Path forked = folder.resolve("forked");
      KvProgram.Result fork =
          done(
              "offline",
              "fork-cluster",
              "--from",
              behind.data().toString(),
              "--from",
              survivor.data().toString(),
              "--servers",
              servers.members(),
              "--into",
              forked.toString());
      assertThat(fork.output().lines())
          .anySatisfy(
              line -> assertThat(line).contains("/" + survivor.id() + ": ").endsWith("; taken"));
      for (ServerProcess server : servers.all()) {
        startForked(server, forked);
      }
      assertThat(reader.get("old").valueAsString()).isEqualTo("acknowledged");

      // Sessions from before the fork have expired: the pending write's outcome stays unknown.
      SessionExpiredException failure =
          catchThrowableOfType(SessionExpiredException.class, () -> join(pending));
      assertThat(failure).hasMessageContaining("the cluster was restored: session ");
      assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
      RequestId request = failure.requestId().orElseThrow();
      assertThat(old.resolve(request).join()).isInstanceOf(Resolution.Lost.class);

      // The client continues with a new session.
      old.put("old", "and new").join();
      assertThat(old.get("old").thenApply(GetResult::valueAsString).join()).isEqualTo("and new");
      load.awaitMore(100);

      // The lost server returns with its old data and address, but stays out of the new cluster.
      lost.kill();
      servers.start(lost);
      load.awaitMore(100);
      servers.awaitUp(lost);
      ServerStatus status = lost.awaitStatus();
      assertThat(status.raft().role()).isNotEqualTo(ServerStatus.Role.LEADER);
      assertThat(servers.leader().awaitStatus().epoch()).isNotEqualTo(status.epoch());
      lost.kill();
      startForked(lost, forked);

      load.stop();
      load.verify(reader);
      servers.awaitEqualDigests();
    }
  }

  private void startForked(ServerProcess server, Path forked) throws IOException {
    servers.run(server, servers.serverCommand(server, forked.resolve(server.id())));
  }

  private static KvProgram.Result done(String... arguments) throws IOException {
    KvProgram.Result result = KvProgram.run(arguments);
    assertThat(result.exitCode()).as(result.output()).isZero();
    return result;
  }

  private static void join(CompletableFuture<?> future) throws Throwable {
    try {
      future.join();
    } catch (CompletionException e) {
      throw e.getCause();
    }
  }
}
