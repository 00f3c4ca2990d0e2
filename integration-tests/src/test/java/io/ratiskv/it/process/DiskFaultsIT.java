package io.ratiskv.it.process;

import static io.ratiskv.it.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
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
 * Disks that are full, or that fail once. The server exits with the code for that; the others go
 * on, and no call fails.
 */
@Slow
@ExtendWith(ServersTell.class)
class DiskFaultsIT {
  /** As {@code kv --help} has it: its log can't be written. */
  private static final int LOG_FAILED = 20;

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
  void aServerExitsOnAFullDiskAndRestartsOnceThereIsRoom() throws IOException {
    try (AppendLoad load = AppendLoad.start(4, servers::asyncClient);
        KvClient kv = servers.client().build()) {
      load.awaitMore(200);
      for (ServerProcess server : new ServerProcess[] {servers.leader(), servers.follower()}) {
        server.expectEnd(LOG_FAILED);
        disks.fill(server.id());
        enlarge(kv);
        assertThat(server.awaitEnd(NOTICED)).as("exit code").isEqualTo(LOG_FAILED);
        assertThat(server.lastOutput()).contains("LOG_FAILED");

        // The others go on; the server starts again once there is room.
        load.awaitMore(100);
        disks.free(server.id());
        servers.start(server);
        servers.awaitUp(server);
        load.awaitMore(100);
      }
      verify(load, kv);
    }
  }

  /** Disks of one size fill together. */
  @Test
  void aClusterWithFullDisksComesBackByItselfOnceThereIsRoom() throws IOException {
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
            supervisor.look(LOG_FAILED, NOT_STARTED);
            assertThat(servers.all().stream().mapToInt(ServerProcess::starts).sum())
                .isGreaterThanOrEqualTo(8);
          });

      for (ServerProcess server : servers.all()) {
        disks.free(server.id());
      }
      eventually(
          "a leader",
          () -> {
            supervisor.look(LOG_FAILED, NOT_STARTED);
            assertThat(servers.leaderNow()).isPresent();
          });
      assertThat(kv.get("greeting").valueAsString()).isEqualTo("hello");
      kv.put("greeting", "hello, world");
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

  /** Ratis leaves the file of the term and the vote empty then, with which no server starts. */
  @Test
  void aServerThatCannotWriteItsVoteKeepsTheLastOne() throws IOException {
    Tool.STRACE.require();
    try (AppendLoad load = AppendLoad.start(4, servers::asyncClient);
        KvClient kv = servers.client().build()) {
      load.awaitMore(200);
      ServerProcess leader = servers.leader();
      ServerProcess voter = servers.follower();
      // If it stands itself.
      voter.expectEnd(LOG_FAILED);
      try (FailingDisk disk = FailingDisk.withoutRoomFor(voter, temporary(voter, "raft-meta"))) {
        leader.kill();
        // For a moment: each time that it stands, the file is left empty again.
        eventually(
            "vote is put back",
            () -> {
              assertThat(voter.output()).contains("Restored them in term");
              assertThat(Files.readString(file(voter, "raft-meta")))
                  .as("%s", disk)
                  .contains("votedFor=" + voter.id());
            });
      }
      eventually(
          "the last vote is put back, or written",
          () -> assertThat(Files.readString(file(voter, "raft-meta"))).contains("votedFor="));
      voter.kill();
      servers.start(voter);
      servers.awaitUp(voter);
      load.awaitMore(100);
      servers.start(leader);
      servers.awaitUp(leader);
      verify(load, kv);
    }
  }

  /** Likewise; and where its log is shortened, they stand nowhere else. */
  @Test
  void aServerThatCannotWriteTheMembersKeepsTheLastOnes() throws IOException {
    Tool.STRACE.require();
    try (AppendLoad load = AppendLoad.start(4, servers::asyncClient);
        KvClient kv = servers.client().build()) {
      load.awaitMore(200);
      ServerProcess leader = servers.leader();
      ServerProcess server = servers.follower();
      try (FailingDisk disk =
          FailingDisk.withoutRoomFor(server, temporary(server, "raft-meta.conf"))) {
        // Each leader begins with an entry that has the members.
        leader.kill();
        eventually(
            "no room for the members",
            () -> assertThat(server.output()).contains("Failed writing configuration"));
        eventually(
            "members are put back",
            () -> assertThat(file(server, "raft-meta.conf")).as("%s", disk).isNotEmptyFile());
        server.kill();
      }
      servers.start(server);
      servers.awaitUp(server);
      load.awaitMore(100);
      servers.start(leader);
      servers.awaitUp(leader);
      verify(load, kv);
    }
  }

  /** One of the two that Ratis keeps beside its log. */
  private static Path file(ServerProcess server, String name) throws IOException {
    try (Stream<Path> groups = Files.list(server.data().resolve("raft"))) {
      return groups.findAny().orElseThrow().resolve("current").resolve(name);
    }
  }

  private static Path temporary(ServerProcess server, String name) throws IOException {
    return file(server, name + ".tmp").toAbsolutePath();
  }

  /** So much that the log needs another file. */
  private static void enlarge(KvClient kv) {
    for (int i = 0; i < 12; i++) {
      kv.put("large", "x".repeat(20_000));
    }
  }

  private void verify(AppendLoad load, KvClient kv) {
    load.stop();
    assertThat(load.failures()).isEmpty();
    load.verify(kv);
    servers.awaitEqualDigests();
    assertThat(servers.unexpectedEnds()).isEmpty();
  }
}
