package io.ratiskv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.v1.Change;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a port with memory for eight replies. Each watch sends one, as soon as it is ready. */
class ReplyMemoryTest {
  private static final WatchReply REPLY =
      WatchReply.newBuilder()
          .addChanges(Change.newBuilder().setValue(ByteString.copyFrom(new byte[300_000])))
          .build();

  private final AtomicLong nanos = new AtomicLong();
  private volatile boolean isLeader = true;
  private final ReplyMemory memory =
      new ReplyMemory(8L * REPLY.getSerializedSize(), () -> isLeader, nanos::get);
  private final AtomicInteger started = new AtomicInteger();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private Server server;

  private final class Service extends KvGrpc.KvImplBase {
    @Override
    public void watch(WatchRequest request, StreamObserver<WatchReply> observer) {
      ServerCallStreamObserver<WatchReply> out = (ServerCallStreamObserver<WatchReply>) observer;
      AtomicBoolean isSent = new AtomicBoolean();
      Runnable send =
          () -> {
            if (!isSent.get() && out.isReady() && !isSent.getAndSet(true)) {
              out.onNext(REPLY);
              out.onCompleted();
            }
          };
      out.setOnReadyHandler(send);
      send.run();
      started.incrementAndGet();
    }
  }

  private record Watch(ClientCall<WatchRequest, WatchReply> call, CompletableFuture<Status> end) {
    Status.Code read() throws Exception {
      call.request(2);
      return end.get().getCode();
    }
  }

  @BeforeEach
  void start() throws IOException {
    server =
        ClientPort.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), null)
            .directExecutor()
            .intercept(memory)
            .addService(new Service())
            .build()
            .start();
  }

  @AfterEach
  void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    server.shutdownNow();
    memory.close();
  }

  /** Starts watches that do not read yet, on a new connection. */
  private List<Watch> watches(int count) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
            .usePlaintext()
            .flowControlWindow(16 << 10)
            .build();
    channels.add(channel);
    int before = started.get();
    List<Watch> watches = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Watch watch =
          new Watch(
              channel.newCall(KvGrpc.getWatchMethod(), CallOptions.DEFAULT),
              new CompletableFuture<>());
      watch.call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onClose(Status status, Metadata trailers) {
              watch.end.complete(status);
            }
          },
          new Metadata());
      watch.call.sendMessage(WatchRequest.getDefaultInstance());
      watch.call.halfClose();
      watches.add(watch);
      await()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> started.get() == before + watches.size());
    }
    return watches;
  }

  @Test
  void watchesBeyondTheMemoryWaitWithoutDelayingOtherConnections() throws Exception {
    List<Watch> slow = watches(20);
    assertThat(memory.usedBytes()).isEqualTo(6L * REPLY.getSerializedSize());
    assertThat(watches(1).get(0).read()).isEqualTo(Status.Code.OK);

    slow.forEach(watch -> watch.call.request(2));
    for (Watch watch : slow) {
      assertThat(watch.read()).isEqualTo(Status.Code.OK);
    }
    await().until(() -> memory.usedBytes() == 0);
  }

  @Test
  void aCallThatIsNotReadIsCancelledOnceOthersWaitForItsMemory() throws Exception {
    List<Watch> watches = watches(7);
    nanos.set(TimeUnit.MINUTES.toNanos(1));
    assertThat(watches.get(6).read()).isEqualTo(Status.Code.OK);
    assertThat(watches.get(0).read()).isNotEqualTo(Status.Code.OK);
    assertThat(watches.get(1).read()).isEqualTo(Status.Code.OK);
  }

  @Test
  void aCallThatCannotWaitFailsAtTheLimitSoThatItsClientRetries() throws Exception {
    isLeader = false;
    List<Watch> watches = watches(9);
    assertThat(watches.get(8).read()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(watches.get(7).read()).isEqualTo(Status.Code.OK);
  }
}
