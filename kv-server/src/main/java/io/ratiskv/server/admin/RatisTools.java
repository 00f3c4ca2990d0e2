package io.ratiskv.server.admin;

import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.protocol.Headers;
import io.ratiskv.protocol.ServerNames;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.TakeSnapshotReply;
import io.ratiskv.protocol.v1.TakeSnapshotRequest;
import io.ratiskv.protocol.v1.TransferLeadershipReply;
import io.ratiskv.protocol.v1.TransferLeadershipRequest;
import io.ratiskv.ratis.ToolRequests;
import io.ratiskv.ratis.server.AdminFailures;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.service.security.Credentials;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptors;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * Executes the requests of Ratis's tools with the Admin service, as the {@code kv} commands do.
 * Each request goes to the client port of the member that it concerns, on the tool's behalf, like a
 * relayed call. It ends with the tool's call.
 */
public final class RatisTools implements ToolRequests {
  /** The Ratis admin port admits only callers with this role. */
  private static final Principal CALLER = new Principal(Role.ADMIN, "ratis-tools");

  private final RatisRaft raft;
  private final @Nullable Credentials credentials;
  private final String cluster;

  /**
   * Creates the executor of one server.
   *
   * @param credentials for the members' client ports; null for plaintext
   * @param cluster the cluster's name
   */
  public RatisTools(RatisRaft raft, @Nullable Credentials credentials, String cluster) {
    this.raft = raft;
    this.credentials = credentials;
    this.cluster = cluster;
  }

  @Override
  public CompletableFuture<Long> takeSnapshot(String member) {
    TakeSnapshotRequest request = TakeSnapshotRequest.getDefaultInstance();
    return forward(member, AdminGrpc.getTakeSnapshotMethod(), request)
        .thenApply(TakeSnapshotReply::getIndex);
  }

  @Override
  public CompletableFuture<TransferLeadershipReply> transferLeadership(String member) {
    TransferLeadershipRequest request =
        TransferLeadershipRequest.newBuilder().setServer(member).build();
    Leader leader = raft.leader();
    if (leader == null) {
      return CompletableFuture.failedFuture(
          AdminFailures.retryable("no leader is currently known"));
    }
    return forward(leader.getServer(), AdminGrpc.getTransferLeadershipMethod(), request);
  }

  private <Q, A> CompletableFuture<A> forward(
      String member, MethodDescriptor<Q, A> method, Q request) {
    String endpoint = raft.endpoints().get(member);
    if (endpoint == null) {
      return CompletableFuture.failedFuture(AdminFailures.refused("there is no member " + member));
    }
    Metadata headers =
        new ClusterIdentity(cluster, raft.state().clusterEpoch()).addTo(new Metadata());
    headers.put(Headers.CALLER, CALLER.id());
    NettyChannelBuilder builder = NettyChannelBuilder.forTarget(ServerNames.target(endpoint));
    ManagedChannel channel =
        (credentials == null ? builder.usePlaintext() : builder.sslContext(credentials.asking()))
            .build();
    var call =
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers))
            .newCall(method, CallOptions.DEFAULT);
    CompletableFuture<A> reply = new CompletableFuture<>();
    ClientCalls.asyncUnaryCall(
        call,
        request,
        new StreamObserver<>() {
          @Override
          public void onNext(A value) {
            reply.complete(value);
          }

          @Override
          public void onError(Throwable failure) {
            reply.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {}
        });
    return reply.whenComplete((value, failure) -> channel.shutdownNow());
  }
}
