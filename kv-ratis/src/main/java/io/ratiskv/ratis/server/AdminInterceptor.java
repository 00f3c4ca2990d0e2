package io.ratiskv.ratis.server;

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
 * Allows Ratis's tools to show the group and transfer the leadership. They may not change the
 * members or the group: use {@code kv member} for that, because it never reuses an id. Nor may they
 * take snapshots: the state machine writes them on a thread of its own, and Ratis would report
 * success before one is begun.
 *
 * <p>Ratis's tools ask one server for the members, and then connect to each of them. Ratis only
 * knows the addresses for other servers, so this class adds the addresses of the admin ports to the
 * answer.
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
          @SuppressWarnings("unchecked") // It is of the same class.
          public void sendMessage(A message) {
            super.sendMessage(
                message instanceof GroupInfoReplyProto info ? (A) complete(info) : message);
          }
        },
        headers);
  }

  /** Ends a call, whose messages are ignored. */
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
