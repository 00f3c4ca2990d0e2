package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.it.process.KvProcesses;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Data directories start at other addresses than those that they store. */
@Slow
class MovedClusterIT extends RejoiningServers {
  /** Listen at the old addresses, as the original of a copied cluster would. */
  private final List<ServerSocketChannel> oldPorts = new ArrayList<>();

  @AfterEach
  void closeOldPorts() throws IOException {
    for (ServerSocketChannel port : oldPorts) {
      port.close();
    }
  }

  @Test
  void aClusterWithNewAddressesWorksAndNeverConnectsToTheOldOnes() throws IOException {
    startCluster(3);
    // A rejoined member has another id than its name, and never preferred its setting.
    kill(members.get(1));
    KvProcesses.delete(data(members.get(1)));
    start(members.get(1));
    String rejoined = ids().get(1);
    askLeader((admin, leader) -> {
      admin.transferLeadership(leader, rejoined);
      return admin.members(leader);
    });
    killAll();
    listenAt(members);

    members = members.stream().map(old -> member(old.id())).toList();
    startAll(members);
    Settled.await(members);
    appendThroughEachServer();
    assertThat(askLeader(KvAdmin::members).members())
        .extracting(ClusterMembers.Member::endpoint)
        .isEqualTo(members.stream().map(each -> each.client().toString()).toList());

    // The first change has both the old and the new addresses, and a new server replays them.
    Member third = members.get(2);
    askLeader((admin, leader) -> admin.removeMember(leader, third.id()));
    assertThat(awaitHalt(third)).isEqualTo(Fatal.Reason.REMOVED);
    members = members.subList(0, 2);
    add("n4");
    killAll();
    startAll(members);
    Settled.await(members);
    appendThroughEachServer();

    try (KvClient client = client()) {
      assertThat(client.get("k").valueAsString()).isEqualTo("n1n2n3n1n2n4");
    }
    for (ServerSocketChannel port : oldPorts) {
      assertThat(port.accept()).as("a connection to %s", port.getLocalAddress()).isNull();
    }
  }

  @Test
  void aCopyOfOneServerDoesNotStartWhileItsOriginalRuns() throws IOException {
    startCluster(3);
    Member original = members.get(0);
    kill(original);
    Path copy = folder.resolve("copy");
    KvProcesses.copy(data(original), copy);
    start(original);
    Member moved = member(original.id());
    List<Member> setting = List.of(moved, members.get(1), members.get(2));

    assertThatThrownBy(() -> open(moved, setting, copy))
        .as("a failure that neither systemd nor an embedded member retries")
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(
            "is a copy of the data of n1, which still runs at " + original.client());
    assertThatThrownBy(() -> open(moved, List.of(moved), copy))
        .hasMessageContaining("it lacks n2, n3");
    assertThat(copy).as("no rejoin began").isDirectoryNotContaining("glob:**/damaged-*");

    kill(original);
    assertThat(open(moved, setting, copy).status().now().getServer()).isEqualTo("n1");
  }

  @Test
  void aCopyOfOneServerOfAMovedClusterDoesNotStartEither() throws IOException {
    startCluster(3);
    kill(members.get(2));
    KvProcesses.delete(data(members.get(2)));
    start(members.get(2));
    killAll();
    Path copy = folder.resolve("copy");
    KvProcesses.copy(data(members.get(0)), copy);
    members = members.stream().map(old -> member(old.id())).toList();
    startAll(members.subList(0, 2));
    // The third member has an id that the setting does not name, and hangs.
    listenAt(members.subList(2, 3));
    Member moved = member("n1");

    assertThatThrownBy(() -> open(moved, List.of(moved, members.get(1), members.get(2)), copy))
        .hasMessageContaining("which still runs at " + members.get(0).client());
  }

  @Test
  void aServerWhoseClusterOnlySeemsToHaveMovedLearnsTheAddressOfANewMember() throws IOException {
    startCluster(3);
    Member first = members.get(0);
    kill(first);
    assertThat(ids()).as("the others have a leader").hasSize(3);
    List<Member> aliases = members.stream().map(each -> member(each.id())).toList();
    Member added = add("n4");

    KvServer server =
        start(
            ServerConfig.builder(config(first).build().cluster(), "n1", aliases, data(first))
                .listenClient(first.client())
                .listenPeer(first.raft())
                .build());

    for (Member other : List.of(members.get(1), added)) {
      Eventually.until(
          "n1 has the stored address of " + other.id(),
          () ->
              other.client().toString().equals(server.status().raft().endpoints().get(other.id())));
    }
  }

  @Test
  void aMovedServerLearnsTheAddressOfAMemberThatIsAddedAfterItHasCaughtUp() throws IOException {
    startCluster(3);
    Member first = members.get(0);
    kill(first);
    assertThat(ids()).as("the others have a leader").hasSize(3);
    // Only the client addresses are new, so no ping refutes the move.
    List<Member> moved =
        members.stream().map(each -> new Member(each.id(), freeEndpoint(), each.raft())).toList();
    KvServer server =
        start(
            ServerConfig.builder(config(first).build().cluster(), "n1", moved, data(first))
                .listenClient(first.client())
                .build());
    Eventually.until("n1 is ready", () -> server.status().now().getReady());

    Member added = add("n4");

    Eventually.until(
        "n1 has the address of n4",
        () -> added.client().toString().equals(server.status().raft().endpoints().get("n4")));
  }

  private void listenAt(List<Member> servers) throws IOException {
    for (Member server : servers) {
      for (Member.Endpoint endpoint : List.of(server.client(), server.raft())) {
        ServerSocketChannel port = ServerSocketChannel.open();
        oldPorts.add(port);
        port.bind(endpoint.address()).configureBlocking(false);
      }
    }
  }

  private void appendThroughEachServer() {
    for (Member server : members) {
      try (KvClient client =
          KvClient.builder()
              .endpoints(server.client().toString())
              .timeout(Eventually.TIMEOUT)
              .build()) {
        client.append("k", server.id());
      }
    }
  }
}
