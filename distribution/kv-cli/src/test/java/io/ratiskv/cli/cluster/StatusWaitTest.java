package io.ratiskv.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.ClusterMember;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.ListMembersRequest;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.protocol.v1.ServerStatus;
import java.io.IOException;
import java.util.List;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.InsecureServerCredentials;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code kv status --wait} against two fake servers: the leader n1 and the follower n2. */
class StatusWaitTest {
  private final Server leader = serve("n1");
  private final Server follower = serve("n2");
  private String leaderAt = "";
  private String followerAt = "";
  private volatile boolean acceptsWrites = true;
  private volatile long followerEpoch;
  private volatile String stall = "";

  @BeforeEach
  void start() throws IOException {
    leader.start();
    follower.start();
    leaderAt = "127.0.0.1:" + leader.getPort();
    followerAt = "127.0.0.1:" + follower.getPort();
  }

  @AfterEach
  void stop() {
    leader.shutdownNow();
    follower.shutdownNow();
  }

  private Server serve(String id) {
    return Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
        .addService(new Admin(id))
        .build();
  }

  private static Run status(String longest, String endpoints) {
    return Run.kv("status", "--wait", longest, "--endpoints", endpoints);
  }

  @Test
  void waitQueriesAllMembersWhicheverEndpointsAreGiven() throws InterruptedException {
    Run one = status("30s", leaderAt);
    assertThat(one.exitCode()).as(one.err()).isZero();
    assertThat(one.out()).contains("2 of 2 servers answered", followerAt);
    String stranger = "127.0.0.1:1";
    Run other = status("30s", followerAt + "," + stranger);
    assertThat(other.exitCode()).as("one that is no member").isZero();
    assertThat(other.out()).containsSubsequence("\nn1 ", "\nn2 ");

    follower.shutdownNow().awaitTermination();
    assertThat(status("300ms", leaderAt).exitCode()).isEqualTo(6);
    assertThat(status("300ms", leaderAt + "," + followerAt).exitCode()).isEqualTo(6);
  }

  @Test
  void waitTimesOutIfTheLeaderCannotListTheMembers() {
    acceptsWrites = false;
    Run run = status("300ms", leaderAt + "," + followerAt);
    assertThat(run.exitCode()).isEqualTo(6);
    assertThat(run.err()).contains("the leader does not accept writes: ").doesNotContain("[");
  }

  @Test
  void twoEpochsAmongTheEndpointsAreAnError() {
    followerEpoch = 7;
    String both = leaderAt + "," + followerAt;
    for (Run run : List.of(status("30s", both), Run.kv("status", "--endpoints", both))) {
      assertThat(run.exitCode()).isEqualTo(6);
      assertThat(run.out()).contains("EPOCHS DIFFER: n1 has 0, n2 has 7");
    }
  }

  @Test
  void aLeaderThatIsNotReadyIsAnError() {
    stall = "has committed nothing for 9 s";
    Run run = Run.kv("status", "--endpoints", leaderAt + "," + followerAt);
    assertThat(run.exitCode()).isEqualTo(6);
    assertThat(run.out()).contains("n1 " + stall);
  }

  @Test
  void statusNamesEachReleaseAndStillEndsItsTableWithTheDigest() throws InterruptedException {
    String both = leaderAt + "," + followerAt;
    assertThat(Run.kv("status", "--endpoints", both).out())
        .contains("0000000000000000\n\nreleases, by row: 1.2.3, 1.2.2\ncluster ");
    assertThat(Run.kv("status", "--endpoints", leaderAt, "--json").out())
        .endsWith("\"release\":\"1.2.3\"}\n");

    follower.shutdownNow().awaitTermination();
    assertThat(Run.kv("status", "--endpoints", both).out())
        .contains("releases, by row: 1.2.3, unknown");
  }

  private final class Admin extends AdminGrpc.AdminImplBase {
    private final String id;

    Admin(String id) {
      this.id = id;
    }

    @Override
    public void getStatus(GetStatusRequest request, StreamObserver<ServerStatus> response) {
      response.onNext(
          ServerStatus.newBuilder()
              .setServer(id)
              .setRelease(id.equals("n1") ? "1.2.3" : "1.2.2")
              .setRole(id.equals("n1") ? ServerStatus.Role.LEADER : ServerStatus.Role.FOLLOWER)
              .setLeader("n1")
              .setLeaderEndpoint(leaderAt)
              .setEpoch(id.equals("n1") ? 0 : followerEpoch)
              .setReady(stall.isEmpty())
              .setReadiness(stall)
              .build());
      response.onCompleted();
    }

    @Override
    public void listMembers(ListMembersRequest request, StreamObserver<MemberList> response) {
      if (!acceptsWrites) {
        response.onError(Status.ABORTED.withDescription("not now").asRuntimeException());
        return;
      }
      response.onNext(
          MemberList.newBuilder()
              .addMembers(ClusterMember.newBuilder().setServer("n1").setEndpoint(leaderAt))
              .addMembers(ClusterMember.newBuilder().setServer("n2").setEndpoint(followerAt))
              .build());
      response.onCompleted();
    }
  }
}
