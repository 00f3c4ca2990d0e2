package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.it.AppendLoad;
import io.ratiskv.it.Eventually;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that members that lost data rejoin under a new id, and that unsafe membership changes are
 * rejected.
 */
@Slow
@ExtendWith(ServerDiagnostics.class)
class RejoinIT {
  /** The exit code for a data directory that is corrupt, in use or another server's. */
  private static final int DATA_UNUSABLE = 7;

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
  void aServerWithACorruptLogRejoinsWithTheCommandThatItPrints() throws IOException {
    try (AppendLoad load = AppendLoad.start(3, servers::asyncClient);
        KvClient reader = servers.client().build()) {
      load.awaitMore(300);

      // Kill a follower, and flip one bit of its log.
      ServerProcess damaged = servers.follower();
      damaged.kill();
      Path segment = KvProcesses.newest(damaged, "log_inprogress_").orElseThrow();
      Rot.flipBit(segment, 0.1, 0.5, new Random(1));

      // It refuses to start, and prints the file, the offset and the rejoin command.
      servers.start(damaged, DATA_UNUSABLE);
      assertThat(damaged.awaitEnd(Eventually.TIMEOUT)).isEqualTo(DATA_UNUSABLE);
      assertThat(damaged.lastOutput())
          .contains("log_inprogress_", "offset", "rejoin --id " + damaged.id());

      // That command rejoins it under a new id, while the clients continue.
      String rejoined = damaged.id() + "-2";
      servers.run(damaged, damaged.printedCommand("rejoin"));
      servers.awaitUp(damaged);
      Eventually.until(
          rejoined + " has caught up",
          () -> damaged.lastOutput().contains(rejoined + " is a member and has caught up"));
      String oldData = damaged.id() + "/damaged-" + damaged.id();
      assertThat(damaged.lastOutput()).contains(oldData);
      assertThat(folder.resolve(oldData)).isDirectory();
      List<String> startAgain = damaged.printedCommand("server");
      load.awaitMore(200);
      assertThat(members()).contains(rejoined).doesNotContain(damaged.id()).hasSize(3);

      // It is a voter: without the leader, the quorum needs it.
      ServerProcess leader = servers.leader();
      leader.kill();
      load.awaitMore(200);
      if (leader == damaged) {
        servers.run(damaged, startAgain);
      } else {
        servers.start(leader);
      }

      load.stop();
      assertThat(load.failures()).isEmpty();
      load.verify(reader);
      servers.awaitEqualDigests();

      // The printed server command restarts it.
      damaged.kill();
      servers.run(damaged, startAgain);
      servers.awaitEqualDigests();
    }
  }

  @Test
  void aServerWhoseDataWasDeletedDoesNotStartUnderItsOldId() throws IOException {
    try (KvClient client = servers.client().build()) {
      client.put("k", "v");
      ServerProcess wiped = servers.follower();
      wiped.kill();
      Rot.delete(wiped.data());

      // The wiped server can neither start with its old command …
      servers.start(wiped, DATA_UNUSABLE);
      assertThat(wiped.awaitEnd(Eventually.TIMEOUT)).isEqualTo(DATA_UNUSABLE);
      assertThat(wiped.lastOutput()).contains("is empty, but the cluster exists", "rejoin --id");

      // … nor join as a new member.
      join(wiped);
      assertThat(wiped.lastOutput()).contains("is already a member of the cluster", "rejoin --id");

      // While the others are down, it waits. One running server is enough to reject it.
      List<ServerProcess> others = servers.allBut(wiped);
      others.forEach(ServerProcess::kill);
      servers.start(wiped, DATA_UNUSABLE);
      Eventually.until(
          wiped + " waits for the others",
          () -> wiped.lastOutput().contains("is new, and waits for"));
      servers.start(others.get(0));
      assertThat(wiped.awaitEnd(Eventually.TIMEOUT)).isEqualTo(DATA_UNUSABLE);
      servers.start(others.get(1));

      // The printed command rejoins it under a new id.
      List<String> command = wiped.printedCommand("rejoin");
      assertRejoins(wiped, command, "-2");

      // Repeating it keeps the new member, unless that has lost its data too.
      wiped.kill();
      assertRejoins(wiped, command, "-2");
      wiped.kill();
      Rot.delete(wiped.data().resolve("raft"));
      assertRejoins(wiped, command, "-3");
      assertThat(client.get("k").valueAsString()).isEqualTo("v");
      servers.awaitEqualDigests();
    }
  }

  @Test
  void membershipChangesThatWouldLoseDataAreRejected() throws IOException {
    ServerProcess leader = servers.leader();
    ServerProcess follower = servers.follower();
    ServerProcess third =
        servers.allBut(leader).stream().filter(each -> each != follower).findAny().orElseThrow();
    String moved = follower.id() + "=127.0.0.1:1/127.0.0.1:2";
    assertRefused(member(leader, "add", moved), "is already a member");
    assertRefused(member(leader, "remove", "nobody"), "there is no member nobody");
    follower.kill();
    assertRefused(member(leader, "remove", third.id()), "no majority");

    // The server that is down can be removed, even twice. Its id is never reused.
    for (int i = 0; i < 2; i++) {
      KvProgram.Result removed = member(leader, "remove", follower.id());
      assertThat(removed.exitCode()).as(removed.output()).isZero();
      assertThat(removed.output().lines().filter(line -> line.contains("="))).hasSize(2);
    }
    assertRefused(member(leader, "add", follower.member()), "is a retired id");
    Rot.delete(follower.data());
    join(follower);
    assertThat(follower.lastOutput()).contains("was a member of the cluster before");
  }

  /** The exit code is 0, so that systemd doesn't restart the server. */
  @Test
  void aRemovedServerExitsAutomatically() throws IOException {
    ServerProcess removed = servers.follower();
    removed.expectEnd(0);
    KvProgram.Result result = member(servers.leader(), "remove", removed.id());
    assertThat(result.exitCode()).as(result.output()).isZero();
    assertThat(removed.awaitEnd(Eventually.TIMEOUT)).isZero();
    assertThat(removed.lastOutput()).contains("is no longer a member of its cluster");
  }

  private void assertRejoins(ServerProcess server, List<String> command, String suffix)
      throws IOException {
    servers.run(server, command);
    Eventually.until(
        server + " has caught up", () -> server.lastOutput().contains("has caught up"));
    assertThat(server.lastOutput())
        .contains(server.id() + suffix + " is a member and has caught up");
  }

  /** Starts a server with {@code --join}, and asserts that it refuses to start. */
  private void join(ServerProcess server) throws IOException {
    List<String> command = servers.serverCommand(server, server.data());
    command.add("--join");
    servers.run(server, command, DATA_UNUSABLE);
    assertThat(server.awaitEnd(Eventually.TIMEOUT)).isEqualTo(DATA_UNUSABLE);
  }

  private static KvProgram.Result member(ServerProcess leader, String change, String member)
      throws IOException {
    return KvProgram.run("member", change, member, "--endpoints", leader.endpoint());
  }

  private static void assertRefused(KvProgram.Result result, String reason) {
    assertThat(result.exitCode()).as(result.output()).isEqualTo(3);
    assertThat(result.output()).contains(reason);
  }

  private List<String> members() {
    try (KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT)) {
      return admin.members(servers.leader().endpoint()).members().stream()
          .map(ClusterMembers.Member::id)
          .toList();
    }
  }
}
