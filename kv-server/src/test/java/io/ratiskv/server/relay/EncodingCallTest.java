package io.ratiskv.server.relay;

import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.junit.jupiter.api.Test;

class EncodingCallTest {
  @Test
  void aCallThatWaitsForItsConnectionKeepsNoParsedRequest() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(silent.getLocalSocketAddress()).usePlaintext().build();
      try {
        WeakReference<ScanRequest> request =
            send(EncodingCall.on(channel, KvGrpc.getScanMethod(), CallOptions.DEFAULT));

        await()
            .until(() -> {
              System.gc();
              return request.refersTo(null);
            });
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static WeakReference<ScanRequest> send(ClientCall<ScanRequest, ScanReply> call) {
    ScanRequest request = ScanRequest.newBuilder().setLimit(1).build();
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    call.sendMessage(request);
    return new WeakReference<>(request);
  }
}
