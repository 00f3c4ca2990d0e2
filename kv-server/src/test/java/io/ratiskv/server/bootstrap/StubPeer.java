package io.ratiskv.server.bootstrap;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.protocol.v1.GetBootstrapStateRequest;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.server.config.Member;
import io.ratiskv.service.security.AccessRules;
import java.io.IOException;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/**
 * The client port of another server, which reports the state, leader and rules that a test sets.
 */
final class StubPeer extends AdminGrpc.AdminImplBase implements AutoCloseable {
  final Member member;
  volatile BootstrapState state = BootstrapState.getDefaultInstance();
  volatile String leader = "";
  volatile AccessRules rules = AccessRules.OPEN;
  private final Server server;

  StubPeer(String id) throws IOException {
    member = Member.of(id, "127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next());
    server = NettyServerBuilder.forAddress(member.client().address()).addService(this).build();
    server.start();
  }

  @Override
  public void getBootstrapState(
      GetBootstrapStateRequest request, StreamObserver<BootstrapState> out) {
    out.onNext(state);
    out.onCompleted();
  }

  @Override
  public void getStatus(GetStatusRequest request, StreamObserver<ServerStatus> out) {
    out.onNext(
        ServerStatus.newBuilder()
            .setCluster(state.getCluster())
            .setEpoch(state.getEpoch())
            .setServer(member.id())
            .setLeader(leader)
            .addRulesDigests(rules.digest())
            .build());
    out.onCompleted();
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
