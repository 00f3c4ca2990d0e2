package io.ratiskv.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.ClusterMember;
import io.ratiskv.protocol.v1.GetMemberStatusesRequest;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.ListMembersRequest;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.protocol.v1.MemberStatuses;
import io.ratiskv.protocol.v1.ServerStatus;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests commands that can reach only the follower n2, as through a tunnel. From here, the leader's
 * advertised address leads to another cluster.
 */
class TunnelTest {
  private static final long REMOTE = 1;

  private final Admin follower = new Admin("n2", REMOTE);
  private final Admin local = new Admin("n1", 2);
  private volatile boolean isRemoteLeaderReady = true;

  @BeforeEach
  void start() throws IOException {
    follower.server.start();
    local.server.start();
  }

  @AfterEach
  void stop() {
    follower.server.shutdownNow();
    local.server.shutdownNow();
  }

  @Test
  void aCallForTheLeaderIsRelayedInsteadOfGoingToTheOtherCluster() {
    Run run = Run.kv("member", "list", "--endpoints", follower.endpoint());

    assertThat(run.exitCode()).as(run.err()).isZero();
    assertThat(local.calls).hasValue(0);
  }

  @Test
  void aRedirectWithinTheClusterIsFollowed() {
    local.epoch = REMOTE;

    assertThat(Run.kv("member", "list", "--endpoints", follower.endpoint()).exitCode()).isZero();
    assertThat(local.calls).hasValue(1);
  }

  @Test
  void endpointsOfTwoRunningClustersAreAnError() {
    Run run = Run.kv("member", "list", "--endpoints", local.endpoint() + "," + follower.endpoint());

    assertThat(run.exitCode()).isNotZero();
    assertThat(run.err()).contains("must belong to one cluster", "not applied");
    assertThat(local.calls).hasValue(0);
  }

  @Test
  void statusWaitsForTheMembersOfTheConfiguredCluster() {
    Run ready = Run.kv("status", "--wait", "30s", "--endpoints", follower.endpoint());
    assertThat(ready.exitCode()).as(ready.out()).isZero();

    isRemoteLeaderReady = false;
    assertThat(Run.kv("status", "--wait", "1ms", "--endpoints", follower.endpoint()).exitCode())
        .isEqualTo(6);
    assertThat(local.calls).hasValue(0);
  }

  private final class Admin extends AdminGrpc.AdminImplBase {
    private final AtomicInteger calls = new AtomicInteger();
    private final Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(this)
            .build();
    private final String id;
    private volatile long epoch;

    Admin(String id, long epoch) {
      this.id = id;
      this.epoch = epoch;
    }

    String endpoint() {
      return "127.0.0.1:" + server.getPort();
    }

    private ServerStatus.Builder status() {
      return ServerStatus.newBuilder()
          .setServer(id)
          .setEpoch(epoch)
          .setRole(id.equals("n1") ? ServerStatus.Role.LEADER : ServerStatus.Role.FOLLOWER)
          .setLeader("n1")
          .setLeaderEndpoint(local.endpoint())
          .setReady(true);
    }

    @Override
    public void getStatus(GetStatusRequest request, StreamObserver<ServerStatus> out) {
      out.onNext(status().build());
      out.onCompleted();
    }

    @Override
    public void getMemberStatuses(
        GetMemberStatusesRequest request, StreamObserver<MemberStatuses> out) {
      MemberStatuses.Builder others = MemberStatuses.newBuilder();
      others
          .addMembersBuilder()
          .setServer("n1")
          .setEndpoint(local.endpoint())
          .setStatus(local.status().setEpoch(REMOTE).setReady(isRemoteLeaderReady));
      out.onNext(others.build());
      out.onCompleted();
    }

    @Override
    public void listMembers(ListMembersRequest request, StreamObserver<MemberList> out) {
      calls.incrementAndGet();
      out.onNext(
          MemberList.newBuilder()
              .addMembers(ClusterMember.newBuilder().setServer("n1").setEndpoint(local.endpoint()))
              .addMembers(
                  ClusterMember.newBuilder().setServer("n2").setEndpoint(follower.endpoint()))
              .build());
      out.onCompleted();
    }
  }
}
