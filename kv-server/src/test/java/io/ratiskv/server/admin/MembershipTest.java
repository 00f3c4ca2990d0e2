package io.ratiskv.server.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.ClusterMember;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.service.commit.StubbedRaft;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.proto.RaftProtos.LeaderInfoProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.exceptions.AlreadyClosedException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that the status of a failed membership change shows whether it may have been applied. */
class MembershipTest {
  private static final List<RaftPeer> PEERS = List.of(peer(1), peer(2), peer(3));

  private final FakeRaft raft = new FakeRaft();
  private final Committer committer = raft.committer();
  private Exception failure = new IOException("not set");
  private long committed = 10;
  private List<RaftPeer> previous = List.of();
  private String follower = "n2";
  private String third = "n3";
  private int electionMillis = 1000;
  private volatile long silentMillis = -1;
  private Runnable afterEachCheck = () -> {};

  @BeforeEach
  void start() {
    committer.start(raft);
  }

  @AfterEach
  void close() throws InterruptedException {
    committer.close(Duration.ofMillis(1));
  }

  @Test
  void aRemovalThatFailsAfterTheIdWasRetiredHasAnUnknownOutcome() throws Exception {
    for (Exception refusal :
        List.of(
            new ReconfigurationInProgressException("busy"),
            new SetConfigurationException("changed"))) {
      failure = refusal;
      CompletableFuture<MemberList> removal = membership().remove("n3");
      raft.apply(raft.next());
      raft.apply(raft.next());
      assertThat(code(removal)).isEqualTo(Status.Code.UNAVAILABLE);
    }
  }

  @Test
  void aRemovalWhoseFirstEntryMayBeInTheLogHasAnUnknownOutcome() throws Exception {
    CompletableFuture<MemberList> removal = membership().remove("n3");
    raft.apply(raft.next());
    raft.giveUp(raft.next());
    assertThat(code(removal)).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void aRemovalThatIsNeverAppendedToTheLogIsAborted() throws Exception {
    raft.transferLeadership();
    assertThat(code(membership().remove("n3"))).isEqualTo(Status.Code.ABORTED);
  }

  @Test
  void aFailedAdditionHasAnUnknownOutcomeUnlessRatisRejectedIt() throws Exception {
    Map<Exception, Status.Code> codes =
        Map.of(
            new ReconfigurationInProgressException("busy"), Status.Code.ABORTED,
            new SetConfigurationException("changed"), Status.Code.FAILED_PRECONDITION,
            new LeaderSteppingDownException("n1"), Status.Code.UNAVAILABLE,
            new AlreadyClosedException("closed"), Status.Code.UNAVAILABLE,
            new IOException("closing"), Status.Code.UNAVAILABLE,
            new IllegalStateException("closing"), Status.Code.UNAVAILABLE);
    for (Map.Entry<Exception, Status.Code> entry : codes.entrySet()) {
      failure = entry.getKey();
      CompletableFuture<MemberList> addition = membership().add(member(4), "");
      raft.apply(raft.next());
      assertThat(code(addition)).as(failure.toString()).isEqualTo(entry.getValue());
    }
  }

  @Test
  void noIdIsRetiredDuringAnotherMembershipChange() throws Exception {
    previous = PEERS;
    assertNotNow();
    previous = List.of();
    committed = 4;
    assertNotNow();
    committed = 10;
    follower = "n4";
    assertNotNow();
  }

  @Test
  void noCallReportsAChangeBeforeItIsCommitted() throws Exception {
    previous = new CopyOnWriteArrayList<>(PEERS.subList(0, 2));
    CompletableFuture<MemberList> repeated = membership().add(member(3), "");
    raft.apply(raft.next());
    assertThat(code(repeated)).isEqualTo(Status.Code.ABORTED);

    CompletableFuture<MemberList> listing = membership().list();
    raft.apply(raft.next());
    var secondAttempt = raft.next();
    assertThat(listing).isNotDone();
    previous.clear();
    raft.apply(secondAttempt);
    assertThat(listing.get(10, TimeUnit.SECONDS).getMembersCount()).isEqualTo(3);
  }

  private void assertNotNow() throws Exception {
    CompletableFuture<MemberList> removal = membership().remove("n3");
    raft.apply(raft.next());
    assertThat(code(removal)).isEqualTo(Status.Code.ABORTED);
    assertThat(raft.nothingSubmitted()).isTrue();
  }

  @Slow
  @Test
  void aMemberThatStillRespondsIsNotReplaced() throws Exception {
    CompletableFuture<MemberList> replacement = membership().add(member(4), "n3");
    raft.apply(raft.next());
    assertRejected(replacement);
  }

  @Test
  void aMemberThatHasLongBeenSilentIsReplacedWithoutAWait() throws Exception {
    silentMillis = 4_500;
    CompletableFuture<MemberList> replacement = membership().add(member(4), "n3");
    raft.apply(raft.next());
    // A leader that still waited would notice this response, and reject the change.
    respondAfterMillis(2_500);
    raft.apply(raft.next());

    // The stubbed Ratis fails the configuration change.
    assertThat(code(replacement)).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(raft.state().parameters().retiredServers()).containsExactly("n3");
  }

  /** Ratis starts a leadership with each follower's last response 1.5 election timeouts ago. */
  @Slow
  @Test
  void aMemberThatHasNotYetRespondedToANewLeaderIsNotReplaced() throws Exception {
    electionMillis = 10_000;
    silentMillis = 15_000;
    CompletableFuture<MemberList> replacement = membership().add(member(4), "n3");
    raft.apply(raft.next());
    respondAfterMillis(500);

    assertRejected(replacement);
  }

  /** After a pause of the leader, every member seems silent until its next response arrives. */
  @Slow
  @Test
  void aMemberThatRespondsJustAfterTheLeadersPauseIsNotReplaced() throws Exception {
    silentMillis = 60_000;
    afterEachCheck = () -> silentMillis = 0;
    CompletableFuture<MemberList> replacement = membership().add(member(4), "n3");
    raft.apply(raft.next());

    assertRejected(replacement);
  }

  @Test
  void aServerThatDoesNotLeadFindsNoMemberSilent() {
    RatisRaft deposed =
        new StubbedRaft("n1").answer("getRoleInfoProto", RoleInfoProto.getDefaultInstance()).raft();

    assertThat(deposed.membership().isSilent("n3", Duration.ZERO)).isFalse();
  }

  /** The joining server would otherwise retry, and add log entries, five times per second. */
  @Test
  void aReplacementThatIsRepeatedDuringItsCatchUpIsNotRejectedAtOnce() throws Exception {
    silentMillis = 60_000;
    follower = "n4";
    CompletableFuture<MemberList> repeated = membership().add(member(4), "n3");
    raft.apply(raft.next());

    // Longer than the confirmation of a silence, and shorter than the pause between two attempts.
    assertThatThrownBy(() -> repeated.get(1, TimeUnit.SECONDS))
        .isInstanceOf(TimeoutException.class);
  }

  private void assertRejected(CompletableFuture<MemberList> replacement) throws Exception {
    await().until(() -> replacement.isDone() || !raft.nothingSubmitted());
    assertThat(raft.nothingSubmitted()).as("no entry retires the member").isTrue();
    assertThat(code(replacement)).isEqualTo(Status.Code.FAILED_PRECONDITION);
  }

  private void respondAfterMillis(long millis) {
    CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS)
        .execute(() -> silentMillis = 0);
  }

  /** Otherwise such a server would soon exhaust the cluster's limit of retired ids. */
  @Test
  void onlyTheFirstIdIsRetiredWhenAServerLosesItsDataRepeatedly() throws Exception {
    silentMillis = 60_000;
    for (String replaced : List.of("n3", "n3-0123abcd", "n3-89ef4567")) {
      third = replaced;
      CompletableFuture<MemberList> replacement = membership().add(member(4), replaced);
      raft.apply(raft.next());
      raft.apply(raft.next());
      // The id is retired, but the stubbed Ratis fails the configuration change.
      assertThat(code(replacement)).isEqualTo(Status.Code.UNAVAILABLE);
    }
    assertThat(raft.state().parameters().retiredServers()).containsExactly("n3");
  }

  @Test
  void aMemberWhoseRemovalFailedIsStillListed() throws Exception {
    CompletableFuture<MemberList> removal = membership().remove("n3");
    raft.apply(raft.next());
    raft.apply(raft.next());
    assertThat(code(removal)).isEqualTo(Status.Code.UNAVAILABLE);

    CompletableFuture<MemberList> addition = membership().add(member(3), "");
    raft.apply(raft.next());
    MemberList list = addition.get(10, TimeUnit.SECONDS);
    assertThat(list.getMembersCount()).isEqualTo(3);
    assertThat(list.getRetiredList()).containsExactly("n3");
  }

  @Test
  void aServerThatHasRejoinedIsAddedAndRemovedByItsName() throws Exception {
    third = "n3-31456757";
    CompletableFuture<MemberList> addition = membership().add(member(3), "");
    raft.apply(raft.next());
    assertThat(code(addition)).isEqualTo(Status.Code.OK);

    CompletableFuture<MemberList> removal = membership().remove("n3");
    raft.apply(raft.next());
    raft.apply(raft.next());
    // The stubbed Ratis fails the configuration change.
    assertThat(code(removal)).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(raft.state().parameters().retiredServers()).containsExactly(third);
  }

  @Test
  void aServerThatLacksTheFeatureLevelOfTheClusterIsNotAdded() throws Exception {
    raft.install(KvState.empty(0, FeatureLevel.NEWEST));
    int older = FeatureLevel.NEWEST - 1;
    Membership plain = membership();
    var addition =
        new Membership(
                plain.raft(),
                plain.parameters(),
                plain.applied(),
                server -> CompletableFuture.completedFuture(older))
            .add(member(4), "");
    raft.apply(raft.next());

    assertThat(code(addition)).isEqualTo(Status.Code.FAILED_PRECONDITION);
    assertThat(addition.handle((list, e) -> e).join())
        .hasMessageContaining("n4 supports at most " + older);
  }

  @Test
  void aRemovalWaitsUntilAMajorityOfTheRemainingMembersHasLoadedTheData() throws Exception {
    BlockingQueue<CompletableFuture<OptionalLong>> reports = new LinkedBlockingQueue<>();
    Membership plain = membership();
    var removal =
        new Membership(
                plain.raft(),
                plain.parameters(),
                server -> {
                  CompletableFuture<OptionalLong> report = new CompletableFuture<>();
                  reports.add(report);
                  return report;
                },
                plain.featureLevels())
            .remove("n3");
    raft.apply(raft.next());

    reports.poll(10, TimeUnit.SECONDS).complete(OptionalLong.of(committed - 1));
    CompletableFuture<OptionalLong> second = reports.poll(10, TimeUnit.SECONDS);
    assertThat(raft.nothingSubmitted()).isTrue();
    second.complete(OptionalLong.of(committed));
    raft.apply(raft.next());

    // The stubbed Ratis fails the configuration change.
    assertThat(code(removal)).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(raft.state().parameters().retiredServers()).containsExactly("n3");
  }

  private static Status.Code code(CompletableFuture<MemberList> answer) throws Exception {
    try {
      return answer.thenApply(done -> Status.Code.OK).get(10, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      return ((StatusRuntimeException) e.getCause()).getStatus().getCode();
    }
  }

  private static ClusterMember member(int i) {
    return ClusterMember.newBuilder()
        .setServer("n" + i)
        .setEndpoint("127.0.0.1:700" + i)
        .setRaftEndpoint("127.0.0.1:710" + i)
        .build();
  }

  private static RaftPeer peer(int i) {
    return RaftPeer.newBuilder()
        .setId("n" + i)
        .setClientAddress("127.0.0.1:700" + i)
        .setAddress("127.0.0.1:710" + i)
        .build();
  }

  private RoleInfoProto role() {
    LeaderInfoProto.Builder leader = LeaderInfoProto.newBuilder();
    for (String id : List.of("n2", third, follower)) {
      leader
          .addFollowerInfoBuilder()
          .setId(RaftPeer.newBuilder().setId(id).build().getRaftPeerProto())
          .setLastRpcElapsedTimeMs(id.equals(third) ? silentMillis : -1);
    }
    afterEachCheck.run();
    return RoleInfoProto.newBuilder().setLeaderInfo(leader).build();
  }

  private Membership membership() {
    List<RaftPeer> members =
        List.of(peer(1), peer(2), RaftPeer.newBuilder(peer(3)).setId(third).build());
    RatisRaft ratis =
        new StubbedRaft("n1")
            .answer("getCurrentPeers", members)
            .answer(
                "getPeer",
                id -> members.stream().filter(m -> m.getId().equals(id)).findAny().orElse(null))
            .answer(
                "getMemberId", RaftGroupMemberId.valueOf(peer(1).getId(), RaftGroupId.randomId()))
            .answer("getStateMachine", raft.machine())
            .answer("getPreviousPeers", previous)
            .answer("getLogEntryIndex", 5L)
            .answer("getLastCommittedIndex", committed)
            .answer("minRpcTimeoutMs", electionMillis)
            .answer("getRoleInfoProto", none -> role())
            .answer(
                "setConfigurationAsync",
                request -> {
                  throw failure;
                })
            .raft();
    return new Membership(
        ratis,
        new ReplicatedParameters(committer),
        server -> CompletableFuture.completedFuture(OptionalLong.empty()),
        server -> CompletableFuture.completedFuture(0));
  }
}
