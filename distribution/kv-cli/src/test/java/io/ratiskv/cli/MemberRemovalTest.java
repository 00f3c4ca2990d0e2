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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemberRemovalTest {
  private final List<String> members =
      new CopyOnWriteArrayList<>(List.of("a", "db", "db-20260101"));

  /** The id under which db rejoins while its removal waits; empty if it does not. */
  private volatile String rejoinsAs = "";

  @Test
  void theRetryOfARemovalWhoseReplyWasLostRemovesNoSecondServer() throws IOException {
    Run run = removeDb();
    assertThat(members).containsExactly("a", "db-20260101");
    assertThat(run.exitCode()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"db-0123abcd", "db-2"})
  void aRemovalFailsIfItsServerRejoinsMeanwhile(String id) throws IOException {
    rejoinsAs = id;
    Run run = removeDb();
    assertThat(run.exitCode()).as(run.err()).isEqualTo(3);
    assertThat(run.err()).contains("rejoined as " + id).doesNotContain("removed db");
  }

  private Run removeDb() throws IOException {
    Server leader =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Leader())
            .build()
            .start();
    try {
      String endpoint = "127.0.0.1:" + leader.getPort();
      return Run.kv("member", "remove", "db", "--timeout", "30s", "--endpoints", endpoint);
    } finally {
      leader.shutdownNow();
    }
  }

  /** Loses the reply to every removal, or rejects it because of a rejoin. */
  private final class Leader extends AdminGrpc.AdminImplBase {
    @Override
    public void getStatus(GetStatusRequest request, StreamObserver<ServerStatus> out) {
      out.onNext(ServerStatus.newBuilder().setRole(ServerStatus.Role.LEADER).build());
      out.onCompleted();
    }

    @Override
    public void listMembers(ListMembersRequest request, StreamObserver<MemberList> out) {
      MemberList.Builder list = MemberList.newBuilder();
      members.forEach(id ->
          list.addMembersBuilder()
              .setServer(id)
              .setEndpoint("127.0.0.1:1")
              .setRaftEndpoint("127.0.0.1:2"));
      if (!members.contains("db")) {
        list.addRetired("db");
      }
      out.onNext(list.build());
      out.onCompleted();
    }

    @Override
    public void removeMember(RemoveMemberRequest request, StreamObserver<MemberList> out) {
      if (!rejoinsAs.isEmpty()) {
        members.set(members.indexOf("db"), rejoinsAs);
        out.onError(Status.ABORTED.asRuntimeException());
        return;
      }
      MemberNames.toRemove(request.getServer(), members, List.of("db")).ifPresent(members::remove);
      out.onError(Status.UNAVAILABLE.asRuntimeException());
    }
  }
}
