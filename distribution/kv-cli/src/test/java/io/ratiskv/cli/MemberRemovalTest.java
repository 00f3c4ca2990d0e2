package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.ListMembersRequest;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.protocol.v1.RemoveMemberRequest;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.MemberNames;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;

class MemberRemovalTest {
  private final List<String> members =
      new CopyOnWriteArrayList<>(List.of("a", "db", "db-20260101"));

  @Test
  void theRetryOfARemovalWhoseReplyWasLostRemovesNoSecondServer() throws IOException {
    Server leader =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Leader())
            .build()
            .start();
    try {
      Run run =
          Run.kv(
              "member",
              "remove",
              "db",
              "--timeout",
              "30s",
              "--endpoints",
              "127.0.0.1:" + leader.getPort());
      assertThat(members).containsExactly("a", "db-20260101");
      assertThat(run.exitCode()).isZero();
    } finally {
      leader.shutdownNow();
    }
  }

  /** Loses the reply to every removal. */
  private final class Leader extends AdminGrpc.AdminImplBase {
    @Override
    public void getStatus(GetStatusRequest request, StreamObserver<ServerStatus> out) {
      out.onNext(ServerStatus.newBuilder().setRole(ServerStatus.Role.LEADER).build());
      out.onCompleted();
    }

    @Override
    public void listMembers(ListMembersRequest request, StreamObserver<MemberList> out) {
      MemberList.Builder list = MemberList.newBuilder();
      members.forEach(
          id ->
              list.addMembersBuilder()
                  .setServer(id)
                  .setEndpoint("127.0.0.1:1")
                  .setRaftEndpoint("127.0.0.1:2"));
      out.onNext(list.build());
      out.onCompleted();
    }

    @Override
    public void removeMember(RemoveMemberRequest request, StreamObserver<MemberList> out) {
      MemberNames.toRemove(request.getServer(), members, List.of("db")).ifPresent(members::remove);
      out.onError(Status.UNAVAILABLE.asRuntimeException());
    }
  }
}
