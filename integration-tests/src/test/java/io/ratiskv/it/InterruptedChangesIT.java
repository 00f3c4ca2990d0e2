package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.server.config.Member;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A membership change that an outage interrupts completes by itself. Each cluster has two servers,
 * so every quorum needs the server that is being added or removed.
 */
@Slow
class InterruptedChangesIT extends RejoiningServers {
  private static final String SENT = GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST;
  private static final String RECEIVED = "RaftServerImpl.appendEntries";
  private static final Predicate<RaftConfigurationProto> JOINT = it -> it.getOldPeersCount() > 0;

  private final KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT);

  @AfterEach
  void removeHooks() {
    CodeInjectionForTesting.remove(SENT);
    CodeInjectionForTesting.remove(RECEIVED);
    admin.close();
  }

  @Test
  void aFollowerVotesUntilItsRemovalIsCommittedAndThenStopsAtEveryStart() throws IOException {
    startCluster(2);
    Member leader = leader();
    Member follower = other(leader);
    partitionWhen(RECEIVED, JOINT);

    restartAfter(inBackground(() -> admin.removeMember(endpoint(leader), follower.id())));

    assertThat(awaitHalt(follower)).isEqualTo(Fatal.Reason.REMOVED);
    assertServedBy(leader);
    start(config(follower).build());
    assertThat(awaitHalt(follower)).isEqualTo(Fatal.Reason.REMOVED);
  }

  @ParameterizedTest(name = "only it has the joint configuration: {0}")
  @ValueSource(booleans = {true, false})
  void aLeaderThatRemovesItselfIsElectedAgainIfItHasTheLongestLog(boolean isJoint)
      throws IOException {
    startCluster(2);
    Member leader = leader();
    partitionWhen(SENT, isJoint ? JOINT : JOINT.negate().and(it -> it.getPeersCount() == 1));

    restartAfter(inBackground(() -> admin.removeMember(endpoint(leader), leader.id())));

    assertThat(awaitHalt(leader)).isEqualTo(Fatal.Reason.REMOVED);
    assertServedBy(other(leader));
  }

  @Test
  void aNewMemberThatHasOnlyTheJointConfigurationVotesAfterARestart() throws IOException {
    startCluster(1);
    Member first = leader();
    Member second = member("n2");
    members = List.of(first, second);
    start(config(second).joins(true).build());
    var added = new ClusterMembers.Member("n2", endpoint(second), second.raft().toString());
    partitionWhen(SENT, JOINT.negate().and(it -> it.getPeersCount() == 2));

    restartAfter(inBackground(() -> admin.addMember(endpoint(first), added)));

    assertServedBy(first, second);
  }

  /** Partitions the servers when the first such configuration passes a test hook of Ratis. */
  private void partitionWhen(String hook, Predicate<RaftConfigurationProto> isTrigger) {
    AtomicBoolean hasFired = new AtomicBoolean();
    CodeInjectionForTesting.put(
        hook,
        (server, peer, arguments) -> {
          if (arguments[arguments.length - 1] instanceof AppendEntriesRequestProto append
              && append.getEntriesList().stream()
                  .filter(LogEntryProto::hasConfigurationEntry)
                  .map(LogEntryProto::getConfigurationEntry)
                  .anyMatch(isTrigger)
              && !hasFired.getAndSet(true)) {
            isolated.add("n2");
          }
          return true;
        });
  }

  /** Waits until the partition has failed the change, and then restarts both servers. */
  private void restartAfter(CompletableFuture<ClusterMembers> change) throws IOException {
    assertThat(change).failsWithin(Eventually.TIMEOUT);
    assertThat(isolated).isNotEmpty();
    for (Member server : members) {
      kill(server);
    }
    assertThat(halted).isEmpty();
    isolated.clear();
    startAll(members);
  }

  private void assertServedBy(Member... servers) {
    assertThat(ids()).isEqualTo(List.of(servers).stream().map(Member::id).toList());
    try (KvClient client = client()) {
      assertThat(client.get("before").valueAsString()).isEqualTo("the change");
    }
  }

  private Member leader() {
    try (KvClient client = client()) {
      client.put("before", "the change");
    }
    return members.get(running.get("n1").status().raft().isLeader() ? 0 : 1);
  }

  private Member other(Member server) {
    return members.get(1 - members.indexOf(server));
  }

  private static String endpoint(Member server) {
    return server.client().toString();
  }
}
