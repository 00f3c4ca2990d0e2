package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.service.commit.FleetLimits;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.testing.Slow;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientResponseObserver;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests scans of 40 entries of 1 MiB each over a real gRPC connection. */
class ScanCallTest {
  private static final int KEYS = 40;

  private final FakeRaft raft = new FakeRaft();
  private final Committer committer = raft.committer();
  private final Scans scans = ScanTest.scans(committer, raft, 10);
  private Server server;
  private ManagedChannel channel;

  /** A client that reads only as many replies as the test requests. */
  private static final class Reader implements ClientResponseObserver<ScanRequest, ScanReply> {
    private final List<ScanReply> replies = new CopyOnWriteArrayList<>();
    private volatile @Nullable ClientCallStreamObserver<ScanRequest> call;
    private volatile boolean completed;

    @Override
    public void beforeStart(ClientCallStreamObserver<ScanRequest> started) {
      started.disableAutoRequestWithInitial(1);
      call = started;
    }

    @Override
    public void onNext(ScanReply reply) {
      replies.add(reply);
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {
      completed = true;
    }
  }

  @BeforeEach
  void start() throws Exception {
    KvGrpcService service =
        new KvGrpcService(
            new ServerIdentity("c", "n1"),
            () -> raft.state().clusterEpoch(),
            committer,
            raft,
            raft.clock(),
            new OpenSessions(
                committer,
                raft,
                FleetLimits.of(ClientLimits.DEFAULT),
                new RequestMetrics(new PrometheusRegistry()),
                1,
                System::nanoTime),
            scans,
            WatchTest.watches(committer, raft, 1),
            null);
    InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    server =
        NettyServerBuilder.forAddress(any)
            .flowControlWindow(Limits.MAX_MESSAGE_BYTES)
            .directExecutor()
            .addService(service)
            .build()
            .start();
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
            .maxInboundMessageSize(Limits.MAX_MESSAGE_BYTES)
            .usePlaintext()
            .build();
    committer.start(raft);
    FakeClient client = new FakeClient();
    String value = "x".repeat(Limits.MAX_VALUE_BYTES);
    for (int i = 0; i < KEYS; i++) {
      committer.offer(client.open(i));
      raft.apply(raft.next());
      long session = client.sent().get(2 * i).getOpened().getSession();
      committer.offer(client.put(session, 1, "k" + i, value));
      raft.apply(raft.next());
    }
    raft.holdLeadershipChecks();
  }

  @AfterEach
  void stop() throws InterruptedException {
    channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    committer.close(Duration.ofMillis(1));
    scans.close();
  }

  private Reader begin(ScanRequest request) throws InterruptedException {
    Reader reader = new Reader();
    KvGrpc.newStub(channel).scan(request, reader);
    raft.nextLeadershipCheck().accept(0);
    await().until(() -> !reader.replies.isEmpty());
    return reader;
  }

  /** The count scans cycle the scan thread, so the slow scan has many chances to run ahead. */
  @Slow
  @Test
  void theServerSendsNoFasterThanTheClientReads() throws Exception {
    Reader slow = begin(ScanRequest.getDefaultInstance());
    for (int i = 0; i < KEYS; i++) {
      ScanRequest count =
          ScanRequest.newBuilder().setFrom(ByteString.copyFromUtf8("k")).setCountOnly(true).build();
      assertThat(begin(count).replies.get(0).getCount()).isEqualTo(KEYS);
    }
    assertThat(scans.entries()).isLessThan(KEYS / 2);

    slow.call.request(Integer.MAX_VALUE);
    await().until(() -> slow.completed);
    assertThat(slow.replies.stream().mapToInt(ScanReply::getEntriesCount).sum()).isEqualTo(KEYS);
    assertThat(scans.open()).isZero();
  }

  @Test
  void aScanEndsWhenItsClientCancelsIt() throws Exception {
    Reader reader = begin(ScanRequest.getDefaultInstance());
    assertThat(scans.open()).isEqualTo(1);
    reader.call.cancel("enough", null);
    await().until(() -> scans.open() == 0);
  }
}
