package io.ratiskv.service;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.service.config.Member;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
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

  private void start(int featureLevel) {
    start("n1", List.of(self), featureLevel);
  }

  private void start(String id, List<Member> members, int featureLevel) {
    ServerConfig config =
        ServerConfig.builder("c", id, members, directory.resolve(id))
            .featureLevel(featureLevel)
            .build();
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
  void aClusterUsesANewFeatureLevelAfterTheUpgradeAndThenStopsOldServers() throws Exception {
    start(FeatureLevel.BASIC);
    awaitLeadership();
    assertThat(status().getFeatureLevel()).isEqualTo(FeatureLevel.BASIC);
    stop("n1");
    start(FeatureLevel.EXPIRY);
    await().until(() -> status().getFeatureLevel() == FeatureLevel.EXPIRY);
    assertThat(fatals).isEmpty();
    stop("n1");
    start(FeatureLevel.BASIC);
    await().until(() -> !fatals.isEmpty());
    assertThat(fatals.get(0)).startsWith("the cluster is at feature level 2, but this server");
  }

  @Test
  void clientsLearnTheNewLevelWhenTheLastServerIsUpgraded() throws Exception {
    List<Member> members = List.of(self, member("n2"), member("n3"));
    startTogether(members);
    for (String id : List.of("n1", "n2")) {
      stop(id);
      start(id, members, FeatureLevel.EXPIRY);
      await().until(() -> !status().getLeader().isEmpty());
    }
    stop("n3");
    await().until(() -> List.of("n1", "n2").contains(status().getLeader()));
    BlockingQueue<ServerMessage> received = greetedAtLevel(FeatureLevel.BASIC);

    start("n3", members, FeatureLevel.EXPIRY);

    assertThat(next(received).getRefusal().getCode()).isEqualTo(Code.NOT_LEADER);
    await().until(() -> status().getFeatureLevel() == FeatureLevel.EXPIRY);
    greetedAtLevel(FeatureLevel.EXPIRY);
    assertThat(fatals).isEmpty();
  }

  /** Starts the servers concurrently, because those of a new cluster wait for each other. */
  private void startTogether(List<Member> members) throws Exception {
    CompletableFuture<?>[] starts =
        members.stream()
            .map(
                member ->
                    CompletableFuture.runAsync(
                        () -> start(member.id(), members, FeatureLevel.BASIC),
                        task -> new Thread(task).start()))
            .toArray(CompletableFuture[]::new);
    CompletableFuture.allOf(starts).get(60, TimeUnit.SECONDS);
  }

  @Test
  void aKeyExpiresEvenWhenNoClientWrites() throws Exception {
    start(FeatureLevel.EXPIRY);
    awaitLeadership();
    BlockingQueue<ServerMessage> replies = new LinkedBlockingQueue<>();
    StreamObserver<ClientMessage> stream = connect(channel, replies);
    assertThat(next(replies).getWelcome().getFeatureLevel()).isEqualTo(FeatureLevel.EXPIRY);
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

  /** Reconnects until the leader announces this level: a new leader first announces its newest. */
  private BlockingQueue<ServerMessage> greetedAtLevel(int level) {
    List<BlockingQueue<ServerMessage>> received = new ArrayList<>();
    await()
        .ignoreExceptions()
        .until(
            () -> {
              received.add(0, greeted(status().getLeaderEndpoint()));
              return next(received.get(0)).getWelcome().getFeatureLevel() == level;
            });
    return received.get(0);
  }

  private BlockingQueue<ServerMessage> greeted(String endpoint) {
    BlockingQueue<ServerMessage> replies = new LinkedBlockingQueue<>();
    var unused = connect(channel(endpoint), replies);
    return replies;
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
