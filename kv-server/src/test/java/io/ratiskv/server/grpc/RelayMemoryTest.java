package io.ratiskv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.Headers;
import io.ratiskv.protocol.v1.Change;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.Raft;
import io.ratiskv.server.relay.Relay;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptors;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests a relay with little memory, whose leader sends replies whenever a watch is ready. */
class RelayMemoryTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Deque<Runnable> cleanup = new ArrayDeque<>();
  private final AtomicInteger cancelled = new AtomicInteger();
  private final CompletableFuture<RelayMemory> firstAccount = new CompletableFuture<>();
  private ReplyMemory memory;
  private ManagedChannel channel;

  @AfterEach
  void close() {
    cleanup.forEach(Runnable::run);
  }

  @Test
  void aReplyCountsWhileItArrivesFromTheLeader() throws IOException {
    start(1 << 20, 900_000, 1);
    assertThat(watch(2))
        .succeedsWithin(TIMEOUT)
        .extracting(Status::getCode)
        .isEqualTo(Status.Code.UNAVAILABLE);
    await().atMost(TIMEOUT).until(() -> memory.usedBytes() == 0);
  }

  @Test
  void aWatchThatIsReadPassesMoreThanTheMemoryHolds() throws IOException {
    start(8 << 20, 900_000, 20);
    assertThat(watch(21)).succeedsWithin(TIMEOUT).matches(Status::isOk);
    await().atMost(TIMEOUT).until(() -> memory.usedBytes() == 0);
  }

  @Test
  void onlyAsManyUnreadWatchesRemainAsTheirWindowsFit() throws IOException {
    start(8L * RelayMemory.WINDOW_BYTES, 10_000, Integer.MAX_VALUE);
    // Two windows fit into their budget, and fewer than six into the memory.
    for (int i = 0; i < 15; i++) {
      var _ = watch(0);
    }
    await().atMost(TIMEOUT).until(() -> cancelled.get() >= 8);
    channel.shutdownNow();
    await().atMost(TIMEOUT).until(() -> cancelled.get() == 15 && memory.usedBytes() == 0);
  }

  @Test
  void aClientStreamPausesAlthoughNoWindowIsLeft() throws IOException {
    start(1 << 20, 1, 0);
    var call = channel.newCall(KvGrpc.getConnectMethod(), CallOptions.DEFAULT);
    Metadata headers = new Metadata();
    headers.put(Headers.RELAY, "1");
    call.start(new ClientCall.Listener<>() {}, headers);
    assertThat(account().tryPause()).isTrue();
  }

  @Test
  void anUnpacedWatchThatFallsBehindPausesWithACountedWindow() throws IOException {
    // Three quarters of this memory hold two windows, but a quarter holds none.
    start(4L * RelayMemory.WINDOW_BYTES - 4, 10_000, Integer.MAX_VALUE);
    var _ = watch(0);
    RelayMemory account = account();
    await().atMost(TIMEOUT).until(() -> account.tryPause() || cancelled.get() > 0);
    assertThat(cancelled).hasValue(0);
    assertThat(memory.usedBytes()).isGreaterThan(RelayMemory.WINDOW_BYTES);
    channel.shutdownNow();
    await().atMost(TIMEOUT).until(() -> memory.usedBytes() == 0);
  }

  @Test
  void aScanContinuesWhileWatchesFillTheMemory() throws IOException {
    CompletableFuture<RelayMemory> watch = new CompletableFuture<>();
    CompletableFuture<RelayMemory> scan = new CompletableFuture<>();
    KvGrpc.KvImplBase accounts =
        new KvGrpc.KvImplBase() {
          @Override
          public void watch(WatchRequest request, StreamObserver<WatchReply> out) {
            watch.complete(RelayMemory.CURRENT.get());
          }

          @Override
          public void scan(ScanRequest request, StreamObserver<ScanReply> out) {
            scan.complete(RelayMemory.CURRENT.get());
          }
        };
    memory = new ReplyMemory(8 << 20, () -> false, () -> 0);
    cleanup.push(memory::close);
    Server server = port().intercept(memory).addService(accounts).build().start();
    cleanup.push(server::shutdownNow);
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
    cleanup.push(channel::shutdownNow);
    Metadata headers = new Metadata();
    headers.put(Headers.RELAY, "1");
    var stub =
        KvGrpc.newBlockingStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    var unusedWatch = stub.watch(WatchRequest.getDefaultInstance());
    var unusedScan = stub.scan(ScanRequest.getDefaultInstance());
    await().atMost(TIMEOUT).until(() -> watch.isDone() && scan.isDone());

    assertThat(watch.join().receive(64 << 10).isOk()).isTrue();
    assertThat(watch.join().receive(4 << 20).isOk()).isFalse();
    assertThat(scan.join().receive(500_000).isOk()).isTrue();
    assertThat(scan.join().receive(1 << 20).isOk()).isFalse();
  }

  private void start(long maxBytes, int replyBytes, int replies) throws IOException {
    Server leader = port().addService(new Service(replyBytes, replies)).build().start();
    cleanup.push(leader::shutdownNow);
    Leader known =
        Leader.newBuilder().setServer("n1").setEndpoint("127.0.0.1:" + leader.getPort()).build();
    Raft follower =
        (Raft)
            Proxy.newProxyInstance(
                Raft.class.getClassLoader(),
                new Class<?>[] {Raft.class},
                (self, method, arguments) -> method.getName().equals("leader") ? known : false);
    Relay relay = new Relay(follower, null, new PeerGate(id -> true), new PrometheusRegistry());
    memory = new ReplyMemory(maxBytes, () -> false, () -> 0);
    cleanup.push(memory::close);
    Server server =
        port()
            .addTransportFilter(relay)
            .intercept(memory)
            .addService(ServerInterceptors.intercept(new Service(0, 0), relay, new Accounts()))
            .build()
            .start();
    cleanup.push(server::shutdownNow);
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
            .usePlaintext()
            .flowControlWindow(16 << 10)
            .build();
    cleanup.push(channel::shutdownNow);
  }

  /** Waits for the first relayed call, and returns its account. */
  private RelayMemory account() {
    assertThat(firstAccount).succeedsWithin(TIMEOUT);
    return firstAccount.join();
  }

  private final class Accounts implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      firstAccount.complete(RelayMemory.CURRENT.get());
      return next.startCall(call, headers);
    }
  }

  private static NettyServerBuilder port() {
    return ClientPort.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), null)
        .directExecutor();
  }

  /** Starts a relayed watch that reads this many replies, and returns how it ends. */
  private CompletableFuture<Status> watch(int replies) {
    CompletableFuture<Status> end = new CompletableFuture<>();
    Metadata headers = new Metadata();
    headers.put(Headers.RELAY, "1");
    var call = channel.newCall(KvGrpc.getWatchMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        headers);
    call.sendMessage(WatchRequest.getDefaultInstance());
    call.halfClose();
    if (replies > 0) {
      call.request(replies);
    }
    return end;
  }

  private final class Service extends KvGrpc.KvImplBase {
    private final WatchReply reply;
    private final int replies;

    Service(int replyBytes, int replies) {
      this.reply =
          WatchReply.newBuilder()
              .addChanges(Change.newBuilder().setValue(ByteString.copyFrom(new byte[replyBytes])))
              .build();
      this.replies = replies;
    }

    @Override
    public StreamObserver<ClientMessage> connect(StreamObserver<ServerMessage> out) {
      return new StreamObserver<>() {
        @Override
        public void onNext(ClientMessage message) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }

    @Override
    public void watch(WatchRequest request, StreamObserver<WatchReply> observer) {
      ServerCallStreamObserver<WatchReply> out = (ServerCallStreamObserver<WatchReply>) observer;
      AtomicInteger left = new AtomicInteger(replies);
      out.setOnCancelHandler(cancelled::incrementAndGet);
      out.setOnReadyHandler(() -> {
        while (left.get() > 0 && out.isReady()) {
          out.onNext(reply);
          if (left.decrementAndGet() == 0) {
            out.onCompleted();
          }
        }
      });
    }
  }
}
