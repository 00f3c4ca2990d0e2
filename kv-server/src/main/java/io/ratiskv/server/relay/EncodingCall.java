package io.ratiskv.server.relay;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;

/**
 * Encodes a call's only request at once. gRPC keeps that request until the channel has connected,
 * and a parsed request can take a hundred times its size.
 */
final class EncodingCall<A> extends SimpleForwardingClientCall<Object, A> {
  private static final MethodDescriptor.Marshaller<Object> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(Object request) {
          return new ByteArrayInputStream((byte[]) request);
        }

        @Override
        public Object parse(InputStream request) {
          throw new UnsupportedOperationException("a client parses no requests");
        }
      };

  private EncodingCall(ClientCall<Object, A> call) {
    super(call);
  }

  /** Creates a call. A stream of requests needs no encoding, because it has backpressure. */
  @SuppressWarnings("unchecked") // The call accepts any protobuf message.
  static <Q, A> ClientCall<Q, A> on(
      Channel channel, MethodDescriptor<Q, A> method, CallOptions options) {
    if (!method.getType().clientSendsOneMessage()) {
      return channel.newCall(method, options);
    }
    var encoded = method.toBuilder(BYTES, method.getResponseMarshaller()).build();
    return (ClientCall<Q, A>) new EncodingCall<A>(channel.newCall(encoded, options));
  }

  @Override
  public void sendMessage(Object request) {
    super.sendMessage(((MessageLite) request).toByteArray());
  }
}
