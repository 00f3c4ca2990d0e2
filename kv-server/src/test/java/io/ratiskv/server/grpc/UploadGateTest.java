package io.ratiskv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.ServerMessage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a port whose service, like a relay, asks for a further request only when it is told to. */
class UploadGateTest {
  private static final int MIB = 1 << 20;

  private final RequestMemory memory = new RequestMemory(3 * MIB);
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final Queue<ServerCall<?, ?>> holding = new ConcurrentLinkedQueue<>();
  private final AtomicInteger received = new AtomicInteger();
  private Server server;

  @BeforeEach
  void start() throws IOException {
    var service =
        ServerServiceDefinition.builder(KvGrpc.SERVICE_NAME)
            .addMethod(
                KvGrpc.getConnectMethod(),
                (call, headers) -> {
                  call.request(1);
                  return new ServerCall.Listener<ClientMessage>() {
                    @Override
                    public void onMessage(ClientMessage request) {
                      holding.add(call);
                      received.incrementAndGet();
                    }
                  };
                });
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    server =
        ClientPort.open(anyPort, null, memory)
            .directExecutor()
            .addService(service.build())
            .build()
            .start();
  }

  @AfterEach
  void stop() throws InterruptedException {
    channels.forEach(ManagedChannel::shutdownNow);
    server.shutdownNow().awaitTermination();
  }

  /** Sends requests of about this size on a new connection. */
  private void send(int requests, int bytes) {
    var padding =
        UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.copyFrom(new byte[bytes]));
    ClientMessage request =
        ClientMessage.newBuilder()
            .setUnknownFields(UnknownFieldSet.newBuilder().addField(999, padding.build()).build())
            .build();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
    channels.add(channel);
    var call = channel.newCall(KvGrpc.getConnectMethod(), CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<ServerMessage>() {}, new Metadata());
    for (int i = 0; i < requests; i++) {
      call.sendMessage(request);
    }
  }

  private void passOn() {
    for (var call = holding.poll(); call != null; call = holding.poll()) {
      call.request(1);
    }
  }

  @Test
  void aRequestAndThoseBehindItCountUntilTheyArePassedOnOrTheirClientLeaves() {
    send(3, MIB / 2);
    await().until(() -> memory.usedBytes() >= 3 * MIB / 2);

    passOn();
    await().until(() -> memory.usedBytes() < 3 * MIB / 2 && received.get() == 2);
    assertThat(memory.usedBytes()).isGreaterThanOrEqualTo(MIB);

    channels.get(0).shutdownNow();
    await().until(() -> memory.usedBytes() == 0);
  }

  @Test
  void requestsBeyondTheBudgetAllArriveAndLeaveNothingCounted() {
    for (int i = 0; i < 12; i++) {
      send(1, MIB);
    }
    await().until(() -> memory.usedBytes() > 3 * MIB);

    await()
        .until(() -> {
          passOn();
          return received.get() == 12 && memory.usedBytes() == 0;
        });
  }
}
