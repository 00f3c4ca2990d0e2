package io.ratiskv.ratis.server.transport;

import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.PortTls;
import io.ratiskv.ratis.RaftConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.GroupInfoReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.common.net.InetAddresses;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerMethodDefinition;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.ProtoUtils;

/**
 * Restricts the admin port: only the calls that show the group reach Ratis, and {@link ToolCalls}
 * responds to the other admin calls.
 *
 * <p>Ratis's tools ask one server for the members, and then connect to any member. Ratis knows only
 * the peer addresses, so this class adds the admin addresses to the response.
 *
 * @param changes the methods of {@link ToolCalls}
 */
record AdminInterceptor(RaftConfig.Port port, RaftServer server, ServerServiceDefinition changes)
    implements ServerInterceptor {
  private static final Set<MethodDescriptor<?, ?>> QUERIES =
      Set.of(
          AdminProtocolServiceGrpc.getGroupListMethod(),
          AdminProtocolServiceGrpc.getGroupInfoMethod());

  /** A loopback address accepts or refuses a connection at once. */
  private static final int LOOPBACK_CONNECT_MILLIS = 100;

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    PortTls tls = port.tls();
    if (tls != null && !tls.isAdmin(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION))) {
      return refuse(call, "this port requires a certificate with the admin role");
    }
    MethodDescriptor<Q, A> method = call.getMethodDescriptor();
    if (!QUERIES.contains(method)) {
      @SuppressWarnings("unchecked") // It is the same method.
      var change = (ServerMethodDefinition<Q, A>) changes.getMethod(method.getFullMethodName());
      return change == null
          ? refuse(call, method.getBareMethodName() + " is not allowed on this port")
          : change.getServerCallHandler().startCall(call, headers);
    }
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked") // The new message has the same class.
          public void sendMessage(A message) {
            super.sendMessage(
                message instanceof GroupInfoReplyProto info ? (A) complete(info, call) : message);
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

  /**
   * Adds the admin addresses. A tool on a loopback port cannot reach the ports on other hosts, so
   * it gets the address that it has used for their members. This server then acts for them.
   */
  private GroupInfoReplyProto complete(GroupInfoReplyProto info, ServerCall<?, ?> call) {
    InetAddress bound = new InetSocketAddress(port.host(), 0).getAddress();
    boolean isLoopback = bound != null && bound.isLoopbackAddress();
    String used = Objects.requireNonNullElse(call.getAuthority(), port.toString());
    GroupInfoReplyProto.Builder complete =
        (GroupInfoReplyProto.Builder) withAddresses(info, members(info)).toBuilder();
    for (RaftPeerProto.Builder peer : complete.getGroupBuilder().getPeersBuilderList()) {
      String address = peer.getAddress();
      boolean own = peer.getId().equals(server.getId().toByteString());
      String host = address.substring(0, address.lastIndexOf(':'));
      boolean isServedHere = own || (isLoopback && !isOnOtherLoopbackAddress(host));
      peer.setAdminAddress(isServedHere ? used : host + ":" + port.number());
    }
    return complete.build();
  }

  /** Replaces the stored addresses of the members, wherever a message names one. */
  private static Message withAddresses(Message message, Map<String, Peer> members) {
    if (message instanceof RaftPeerProto peer) {
      Peer member = members.get(peer.getId().toStringUtf8());
      return member == null
          ? peer
          : peer.toBuilder().setAddress(member.raft()).setClientAddress(member.client()).build();
    }
    Message.Builder copy = message.toBuilder();
    message
        .getAllFields()
        .forEach((field, value) -> {
          if (value instanceof Message part) {
            copy.setField(field, withAddresses(part, members));
          } else if (value instanceof List<?> parts) {
            for (int i = 0; i < parts.size(); i++) {
              if (parts.get(i) instanceof Message part) {
                copy.setRepeatedField(field, i, withAddresses(part, members));
              }
            }
          }
        });
    return copy.build();
  }

  /** Returns the members at the addresses to use; none if the server has just closed. */
  private Map<String, Peer> members(GroupInfoReplyProto info) {
    try {
      RaftServer.Division division =
          server.getDivision(ProtoUtils.toRaftGroupId(info.getGroup().getGroupId()));
      return PeerRpcType.ports(server).addresses.all(division.getRaftConf());
    } catch (IOException e) {
      return Map.of();
    }
  }

  /** Returns whether a member on this machine has the same port on its own loopback address. */
  private boolean isOnOtherLoopbackAddress(String host) {
    if (host.equals(port.host())
        || !InetAddresses.isInetAddress(host)
        || !InetAddresses.forString(host).isLoopbackAddress()) {
      return false;
    }
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host, port.number()), LOOPBACK_CONNECT_MILLIS);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
