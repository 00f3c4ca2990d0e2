package io.ratiskv.it.process;

import static io.ratiskv.it.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.it.AppendLoad;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests disks that are full or fail once. The affected server exits with the documented code, the
 * others remain available, and no call fails, except for growth while the leader's disk is full.
 */
@Slow
@ExtendWith(ServerDiagnostics.class)
class DiskFaultsIT {
  /** The exit code of a server that can't write its log, as listed in {@code kv --help}. */
  private static final int LOG_FAILED = 20;

  /** The exit code if the disk has no room for the members, which every election writes. */
  private static final int DIVISION_CLOSED = 23;

  private static final int NOT_STARTED = 5;

  private static final int MEGABYTES = 16;

  /** The longest time from the first failed write to the exit, on a busy machine. */
  private static final Duration NOTICED = Duration.ofSeconds(10);

  @TempDir Path folder;

  private SmallDisks disks;
  private KvProcesses servers;

  @BeforeEach
  void start() throws IOException {
    Tool.TMPFS.require();
    disks = new SmallDisks();
    servers = KvProcesses.start(folder, this::place);
  }

  private Placement place(String id, Path data) {
    try {
      return disks.place(Placement.plain(data), id, MEGABYTES);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @AfterEach
  void stop() {
    if (servers != null) {
      servers.close();
    }
    if (disks != null) {
      disks.close();
    }
  }

  @Test
  void aServerExitsOnAFullDiskAndRestartsOnceSpaceIsFreed() throws IOException {
    try (AppendLoad load = AppendLoad.start(4, servers::asyncClient);
        KvClient kv = servers.client().build()) {
      load.awaitMore(200);
      for (ServerProcess server : new ServerProcess[] {servers.leader(), servers.follower()}) {
        server.expectEnd(LOG_FAILED);
        disks.fill(server.id());
        enlarge(kv);
        assertThat(server.awaitEnd(NOTICED)).as("exit code").isEqualTo(LOG_FAILED);
        assertThat(server.lastOutput()).contains("LOG_FAILED", "No space left on device");

        // The others remain available, and the server restarts once space is freed.
        load.awaitMore(100);
        disks.free(server.id());
        servers.start(server);
        servers.awaitUp(server);
        load.awaitMore(100);
      }
      load.stop();
      assertThat(load.failures().keySet()).allMatch(failure -> failure.contains("LimitExceeded"));
      verifyData(load, kv);
    }
  }

  /** Equally sized disks fill up at the same time. */
  @Test
  void aClusterRecoversWhenDiskSpaceIsFreed() throws IOException {
    Supervisor supervisor = new Supervisor(servers);
    try (KvClient kv = servers.client().build()) {
      kv.put("greeting", "hello");
      for (ServerProcess server : servers.all()) {
        disks.fill(server.id());
        server.kill();
      }
      eventually(
          "all were started, and some ended again, while the disks are full",
          () -> {
            supervisor.look(LOG_FAILED, DIVISION_CLOSED, NOT_STARTED);
            assertThat(servers.all().stream().mapToInt(ServerProcess::starts).sum())
                .isGreaterThanOrEqualTo(8);
          });

      for (ServerProcess server : servers.all()) {
        disks.free(server.id());
      }
      eventually(
          "a leader",
          () -> {
            supervisor.look(LOG_FAILED, DIVISION_CLOSED, NOT_STARTED);
            assertThat(servers.leaderNow()).isPresent();
          });
      assertThat(kv.get("greeting").valueAsString()).isEqualTo("hello");
      eventually("growth is accepted", () -> assertThat(tryPut(kv, "hello, world")).isTrue());
    }
    assertThat(servers.unexpectedEnds()).isEmpty();
  }

  @Test
  void aServerExitsAfterOneFailedFsync() throws IOException {
    Tool.STRACE.require();
    try (AppendLoad load = AppendLoad.start(4, servers::asyncClient);
        KvClient kv = servers.client().build()) {
      load.awaitMore(200);
      for (ServerProcess server : new ServerProcess[] {servers.leader(), servers.follower()}) {
        server.expectEnd(LOG_FAILED);
        try (FailingDisk disk = FailingDisk.of(server)) {
          assertThat(server.awaitEnd(NOTICED)).as("exit code, %s", disk).isEqualTo(LOG_FAILED);
        }
        load.awaitMore(100);
        servers.start(server);
        servers.awaitUp(server);
        load.awaitMore(100);
      }
      verify(load, kv);
    }
  }

  /** Ratis itself would replace the file of the term and vote with an empty one. */
  @Test
  void aServerThatCannotWriteItsVoteExitsAndKeepsTheLastOne() throws IOException {
    Tool.STRACE.require();
    try (AppendLoad load = AppendLoad.start(4, servers::asyncClient);
        KvClient kv = servers.client().build()) {
      load.awaitMore(200);
      ServerProcess leader = servers.leader();
      ServerProcess voter = servers.follower();
      voter.expectEnd(LOG_FAILED);
      try (FailingDisk disk = FailingDisk.withoutRoomFor(voter, temporary(voter, "raft-meta"))) {
        String lastVote = Files.readString(file(voter, "raft-meta"));
        leader.kill();
        assertThat(voter.awaitEnd(NOTICED)).as("exit code, %s", disk).isEqualTo(LOG_FAILED);
        assertThat(voter.lastOutput()).contains("No space left on device");
        assertThat(file(voter, "raft-meta")).hasContent(lastVote);
      }
      servers.start(voter);
      servers.awaitUp(voter);
      load.awaitMore(100);
      servers.start(leader);
      servers.awaitUp(leader);
      verify(load, kv);
    }
  }

  /** Each server ended while it applied the configuration of its leader on a full disk. */
  @Test
  void serversThatEndedBeforeTheyRestoredTheirMembersStartWithThoseInTheLog() throws IOException {
    try (KvClient kv = servers.client().build()) {
      kv.put("greeting", "hello");
      servers.awaitEqualDigests();
      servers.all().forEach(ServerProcess::kill);
      for (ServerProcess server : servers.all()) {
        Files.write(file(server, "raft-meta.conf"), new byte[0]);
        servers.start(server);
      }
      for (ServerProcess server : servers.all()) {
        servers.awaitUp(server);
        Path members = file(server, "raft-meta.conf");
        eventually("the members are stored", () -> assertThat(members).isNotEmptyFile());
      }
      assertThat(kv.get("greeting").valueAsString()).isEqualTo("hello");
    }
    assertThat(servers.unexpectedEnds()).isEmpty();
  }

  /** Ratis leaves this file empty, and after log compaction it is the only copy of the members. */
  @Test
  void aServerThatCannotWriteItsRaftConfigurationExitsAndKeepsTheLastOne() throws IOException {
    Tool.STRACE.require();
    try (AppendLoad load = AppendLoad.start(4, servers::asyncClient);
        KvClient kv = servers.client().build()) {
      load.awaitMore(200);
      ServerProcess leader = servers.leader();
      ServerProcess server = servers.follower();
      server.expectEnd(DIVISION_CLOSED);
      try (FailingDisk disk =
          FailingDisk.withoutRoomFor(server, temporary(server, "raft-meta.conf"))) {
        // Each new leader first appends a configuration entry, which makes followers write the
        // file.
        leader.kill();
        assertThat(server.awaitEnd(NOTICED)).as("exit code, %s", disk).isEqualTo(DIVISION_CLOSED);
        assertThat(server.lastOutput()).contains("No space left on device");
        assertThat(file(server, "raft-meta.conf")).isNotEmptyFile();
      }
      servers.start(server);
      servers.awaitUp(server);
      load.awaitMore(100);
      servers.start(leader);
      servers.awaitUp(leader);
      verify(load, kv);
    }
  }

  /** Returns one of the two metadata files that Ratis keeps next to its log. */
  private static Path file(ServerProcess server, String name) throws IOException {
    try (Stream<Path> groups = Files.list(server.data().resolve("raft"))) {
      return groups.findAny().orElseThrow().resolve("current").resolve(name);
    }
  }

  private static Path temporary(ServerProcess server, String name) throws IOException {
    return file(server, name + ".tmp").toAbsolutePath();
  }

  /** Writes enough to make the log roll over to a new segment. A rejected put is logged too. */
  private static void enlarge(KvClient kv) {
    for (int i = 0; i < 12; i++) {
      tryPut(kv, "x".repeat(20_000));
    }
  }

  private static boolean tryPut(KvClient kv, String value) {
    try {
      return kv.put("large", value).applied();
    } catch (LimitExceededException e) {
      return false;
    }
  }

  private void verify(AppendLoad load, KvClient kv) {
    load.stop();
    assertThat(load.failures()).isEmpty();
    verifyData(load, kv);
  }

  private void verifyData(AppendLoad load, KvClient kv) {
    load.verify(kv);
    servers.awaitEqualDigests();
    assertThat(servers.unexpectedEnds()).isEmpty();
  }
}
