package io.ratiskv.ratis.server.transport;

import io.ratiskv.ratis.PortTls;
import io.ratiskv.ratis.RaftConfig;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.GroupInfoReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Restricts the admin port: Ratis's tools may only show the group and transfer leadership. They may
 * not change the membership or the group; {@code kv member} does that, and never reuses an id. Nor
 * may they take snapshots: the state machine writes those on a dedicated thread, so Ratis would
 * report success before the snapshot has started.
 *
 * <p>Ratis's tools ask one server for the members, and then connect to each member. Ratis knows
 * only the peer addresses, so this class adds the admin addresses to the response.
 */
record AdminInterceptor(RaftConfig.Port port, RaftServer server) implements ServerInterceptor {
  private static final Set<MethodDescriptor<?, ?>> ALLOWED =
      Set.of(
          AdminProtocolServiceGrpc.getGroupListMethod(),
          AdminProtocolServiceGrpc.getGroupInfoMethod(),
          AdminProtocolServiceGrpc.getTransferLeadershipMethod());

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    PortTls tls = port.tls();
    if (tls != null && !tls.isAdmin(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION))) {
      return refuse(call, "this port requires a certificate with the admin role");
    }
    if (!ALLOWED.contains(call.getMethodDescriptor())) {
      return refuse(
          call,
          call.getMethodDescriptor().getBareMethodName()
              + " is not allowed on this port: use 'kv member' to change the membership or 'kv"
              + " snapshot' to take a snapshot");
    }
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked") // The new message has the same class.
          public void sendMessage(A message) {
            super.sendMessage(
                message instanceof GroupInfoReplyProto info ? (A) complete(info) : message);
          }
        },
        headers);
  }

  /**
   * Fails a call with {@code PERMISSION_DENIED}, and returns a listener that ignores its messages.
   */
  static <Q, A> ServerCall.Listener<Q> refuse(ServerCall<Q, A> call, String reason) {
    call.close(Status.PERMISSION_DENIED.withDescription(reason), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  private GroupInfoReplyProto complete(GroupInfoReplyProto info) {
    GroupInfoReplyProto.Builder complete = info.toBuilder();
    for (RaftPeerProto.Builder peer : complete.getGroupBuilder().getPeersBuilderList()) {
      String address = peer.getAddress();
      boolean own = peer.getId().equals(server.getId().toByteString());
      String host = own ? port.host() : address.substring(0, address.lastIndexOf(':'));
      peer.setAdminAddress(host + ":" + port.number());
    }
    return complete.build();
  }
}
