package io.ratiskv.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restarts servers at different feature levels, mostly in single-server clusters. */
@Slow
class UpgradeTest {
  @TempDir Path directory;

  private final Member self = member("n1");
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final ManagedChannel channel = channel(self.client().toString());
  private final Map<String, KvServer> servers = new ConcurrentHashMap<>();
  private final List<String> fatals = new CopyOnWriteArrayList<>();

  @AfterEach
  void stop() throws IOException {
    for (String id : List.copyOf(servers.keySet())) {
      stop(id);
    }
    channels.forEach(ManagedChannel::shutdownNow);
  }

  private static Member member(String id) {
    return new Member(id, KvServerTest.endpoint(), KvServerTest.endpoint());
  }

  private ManagedChannel channel(String endpoint) {
    ManagedChannel channel = NettyChannelBuilder.forTarget(endpoint).usePlaintext().build();
    channels.add(channel);
    return channel;
  }

  private void start() {
    start("n1", List.of(self));
  }

  private void start(String id, List<Member> members) {
    ServerConfig config = ServerConfig.builder("c", id, members, directory.resolve(id)).build();
    try {
      servers.put(id, KvServer.start(config, (reason, message, cause) -> fatals.add(message)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void stop(String id) throws IOException {
    requireNonNull(servers.remove(id)).close();
  }

  private ServerStatus status() {
    return AdminGrpc.newBlockingStub(channel)
        .withWaitForReady()
        .withDeadlineAfter(10, TimeUnit.SECONDS)
        .getStatus(GetStatusRequest.getDefaultInstance());
  }

  private void awaitLeadership() {
    await().until(() -> status().getRole() == ServerStatus.Role.LEADER);
    await().until(() -> status().getAppliedIndex() > 0);
  }

  @Test
  void aKeyExpiresEvenWhenNoClientWrites() throws Exception {
    start();
    awaitLeadership();
    BlockingQueue<ServerMessage> replies = new LinkedBlockingQueue<>();
    StreamObserver<ClientMessage> stream = connect(channel, replies);
    assertThat(next(replies).getWelcome().getFeatureLevel()).isEqualTo(FeatureLevel.NEWEST);
    OpenSession open =
        OpenSession.newBuilder().setNonce(ByteString.copyFromUtf8("0123456789abcdef")).build();
    stream.onNext(ClientMessage.newBuilder().setOpen(open).build());
    long session = next(replies).getOpened().getSession();

    long begun = System.nanoTime();
    stream.onNext(ClientMessage.newBuilder().setBatch(putThatExpires(session, 2000)).build());
    assertThat(next(replies).getApplied().getResult().getRefusalsList()).isEmpty();
    assertThat(status().getExpiringKeys()).isEqualTo(1);
    await().until(() -> status().getKeys() == 0);

    assertThat(System.nanoTime() - begun).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(2000));
  }

  private static Batch putThatExpires(long session, long millis) {
    Operation.Builder put =
        Operation.newBuilder().setKind(Operation.Kind.PUT).setKey(ByteString.copyFromUtf8("k"));
    Operations operations =
        Operations.newBuilder()
            .addOperation(put)
            .addOperation(put.clone().setKind(Operation.Kind.EXPIRE).setMillis(millis))
            .build();
    return Batch.newBuilder()
        .setSession(session)
        .setSequence(1)
        .setFirstUnanswered(1)
        .setOperations(operations.toByteString())
        .build();
  }

  /** Opens a client stream and sends the Hello message. */
  private static StreamObserver<ClientMessage> connect(
      ManagedChannel to, BlockingQueue<ServerMessage> replies) {
    StreamObserver<ServerMessage> in =
        new StreamObserver<>() {
          @Override
          public void onNext(ServerMessage message) {
            replies.add(message);
          }

          @Override
          public void onError(Throwable cause) {}

          @Override
          public void onCompleted() {}
        };
    StreamObserver<ClientMessage> stream = KvGrpc.newStub(to).connect(in);
    stream.onNext(
        ClientMessage.newBuilder().setHello(Hello.newBuilder().setProtocolVersion(1)).build());
    return stream;
  }

  private static ServerMessage next(BlockingQueue<ServerMessage> replies)
      throws InterruptedException {
    ServerMessage next = replies.poll(10, TimeUnit.SECONDS);
    if (next == null) {
      throw new AssertionError("no answer within 10 s");
    }
    return next;
  }
}
