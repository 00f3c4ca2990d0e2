package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.AppliedIndices;
import io.ratiskv.ratis.server.transport.PeerRpcType;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a server that cannot catch up does not block all later membership changes. */
@Slow
class JoiningServersTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir Path directory;

  private RaftServers servers;
  private RaftServer leader;
  private List<RaftPeer> members;

  @BeforeEach
  void start() throws IOException {
    servers = RaftServers.start(directory, 3, true, properties -> {});
    leader = servers.awaitLeader(TIMEOUT);
    members = List.copyOf(servers.division(leader).getGroup().getPeers());
  }

  @AfterEach
  void stop() throws IOException {
    servers.close();
  }

  @Test
  void aBusyLeaderGivesUpOnAServerThatDoesNotRespond() throws IOException {
    List<RaftPeer> grown = new ArrayList<>(members);
    grown.add(
        RaftPeer.newBuilder().setId("n4").setAddress("127.0.0.1:" + FreePorts.next()).build());

    CompletableFuture<RaftClientReply> change = change(grown);

    await()
        .atMost(TIMEOUT)
        .until(() -> {
          var _ = servers.write(leader);
          return change.isDone();
        });
    assertThatThrownBy(change::join).hasCauseInstanceOf(ReconfigurationTimeoutException.class);
  }

  @Test
  void aServerWithALaterTermThanTheLeaderCanBeAdded() throws IOException {
    RaftServer joiner =
        servers.running().stream().filter(each -> !each.equals(leader)).findAny().orElseThrow();
    assertThat(change(members.stream().filter(p -> !p.getId().equals(joiner.getId())).toList()))
        .succeedsWithin(TIMEOUT)
        .matches(RaftClientReply::isSuccess);
    joiner.appendEntries(
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRequestorId(ByteString.copyFromUtf8("n4"))
                    .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(servers.groupId())))
            .setLeaderTerm(100)
            .setLeaderCommit(-1)
            .build());

    assertThat(change(members)).succeedsWithin(TIMEOUT).matches(reply -> !reply.isSuccess());

    await()
        .atMost(TIMEOUT)
        .until(() -> {
          for (RaftServer each : servers.running()) {
            leader = servers.division(each).getInfo().isLeaderReady() ? each : leader;
          }
          return servers.division(leader).getInfo().isLeaderReady();
        });
    assertThat(change(members)).succeedsWithin(TIMEOUT).matches(RaftClientReply::isSuccess);
  }

  @Test
  void aServerBecomesAVoterOnlyOnceItReportsThatItHasAppliedTheData() throws IOException {
    AtomicInteger requests = new AtomicInteger();
    AtomicLong applied = new AtomicLong(-1);
    var addition =
        removeAndAdd(server -> {
          requests.incrementAndGet();
          return CompletableFuture.completedFuture(OptionalLong.of(applied.get()));
        });

    await().atMost(TIMEOUT).until(() -> requests.get() > 2 || addition.isDone());
    assertThat(servers.division(leader).getRaftConf().getCurrentPeers()).hasSize(2);
    applied.set(Long.MAX_VALUE);

    assertThat(addition).succeedsWithin(TIMEOUT).matches(RaftClientReply::isSuccess);
  }

  @Test
  void aServerThatRespondsOnlyOnItsPeerPortIsAdded() throws IOException {
    assertThat(removeAndAdd(server -> CompletableFuture.completedFuture(OptionalLong.empty())))
        .succeedsWithin(TIMEOUT)
        .matches(RaftClientReply::isSuccess);
  }

  @Test
  void aLeaderThatOnlyTheJoiningServerFollowsStepsDown() throws IOException {
    var addition = removeAndAdd(server -> CompletableFuture.completedFuture(OptionalLong.of(-1)));
    RatisRaft raft = new RatisRaft(servers.division(leader), AddressBook.STORED);
    RaftHealth health = new RaftHealth(raft, new LeadershipTransfer(raft));
    await().atMost(TIMEOUT).until(raft.membership()::isCatchingUp);

    for (RaftServer each : servers.running()) {
      if (!each.equals(leader) && raft.endpoints().containsKey(each.getId().toString())) {
        servers.end(each);
      }
    }

    await()
        .atMost(TIMEOUT)
        .until(() -> {
          health.checkQuorum();
          return !raft.isLeader();
        });
    assertThat(addition).succeedsWithin(TIMEOUT).matches(reply -> !reply.isSuccess());
  }

  /** Removes a follower, and begins to add it again. */
  private CompletableFuture<RaftClientReply> removeAndAdd(AppliedIndices applied)
      throws IOException {
    List<RaftPeer> rest = new ArrayList<>(members);
    rest.remove(members.get(0).getId().equals(leader.getId()) ? 1 : 0);
    assertThat(change(rest)).succeedsWithin(TIMEOUT).matches(RaftClientReply::isSuccess);
    PeerRpcType.ports(leader).appliedIndices = applied;
    return change(members);
  }

  private CompletableFuture<RaftClientReply> change(List<RaftPeer> to) throws IOException {
    return leader.setConfigurationAsync(
        new SetConfigurationRequest(ClientId.randomId(), leader.getId(), servers.groupId(), 1, to));
  }
}
