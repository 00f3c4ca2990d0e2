package io.ratiskv.service.bootstrap;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.ServerNames;
import io.ratiskv.protocol.v1.AddMemberRequest;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.protocol.v1.GetBootstrapStateRequest;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.ListMembersRequest;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.NoAnswer;
import io.ratiskv.ratis.Waiting;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.service.security.Credentials;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/**
 * Asks other servers through their ports for clients, before or besides Raft. Opens a connection
 * for each question, and waits two seconds at most for what a server knows. Thread-safe.
 */
public final class PeerAdminClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** Between two searches for a leader. */
  private static final Duration PAUSE = Duration.ofMillis(200);

  private final @Nullable SslContext tls;

  /** With the certificates for connecting to other servers; null: in plain text. */
  public PeerAdminClient(@Nullable Credentials credentials) {
    tls = credentials == null ? null : credentials.asking();
  }

  /** What a server says of its first start; fails as {@link #status}. */
  BootstrapState bootstrapState(String endpoint) {
    return call(
        endpoint,
        TIMEOUT,
        stub -> stub.getBootstrapState(GetBootstrapStateRequest.getDefaultInstance()));
  }

  /**
   * The highest feature level that all members know; 0 if one of them doesn't answer, or another
   * server in its place.
   *
   * @param endpoints of the members, by id
   */
  public int commonFeatureLevel(String cluster, Map<String, String> endpoints) {
    int common = FeatureLevel.NEWEST;
    try {
      for (Map.Entry<String, String> member : endpoints.entrySet()) {
        BootstrapState answer = bootstrapState(member.getValue());
        if (!answer.getCluster().equals(cluster) || !answer.getServer().equals(member.getKey())) {
          return 0;
        }
        common = Math.min(common, featureLevel(answer));
      }
      return common;
    } catch (StatusRuntimeException e) {
      return 0;
    }
  }

  /** The highest feature level that a server knows. The first version doesn't say it. */
  public static int featureLevel(BootstrapState answer) {
    return Math.max(FeatureLevel.BASIC, answer.getFeatureLevel());
  }

  /**
   * A server's own status.
   *
   * @throws StatusRuntimeException if it doesn't answer in time
   */
  public ServerStatus status(String endpoint) {
    return call(endpoint, TIMEOUT, stub -> stub.getStatus(GetStatusRequest.getDefaultInstance()));
  }

  /** The members, from a leader with a quorum; fails as {@link #status}. */
  MemberList members(String endpoint) {
    return call(
        endpoint, TIMEOUT, stub -> stub.listMembers(ListMembersRequest.getDefaultInstance()));
  }

  /**
   * What the leader of a cluster says of it.
   *
   * @param endpoint its port for clients
   */
  record Leader(String endpoint, MemberList members) {}

  /**
   * Asks until the cluster's leader answers. Ignores servers of clusters with other names.
   *
   * @param config of the server that asks; names some members at least
   * @param status told what it waits for
   * @return empty if time is up
   */
  Optional<Leader> awaitLeader(ServerConfig config, Duration timeout, Consumer<String> status)
      throws InterruptedIOException {
    long start = System.nanoTime();
    Waiting waiting = new Waiting(status);
    while (true) {
      Map<String, String> failures = new LinkedHashMap<>();
      Leader leader = leader(config, failures);
      if (leader != null || System.nanoTime() - start > timeout.toNanos()) {
        return Optional.ofNullable(leader);
      }
      waiting.say(
          config.id() + " is waiting to join a cluster, but finds no leader at", failures, "");
      pause();
    }
  }

  /** Null if there is no leader, or it doesn't answer within a second. */
  @Nullable Leader presentLeader(ServerConfig config) {
    return CompletableFuture.supplyAsync(() -> leader(config, new LinkedHashMap<>()))
        .completeOnTimeout(null, 1, TimeUnit.SECONDS)
        .join();
  }

  static void pause() throws InterruptedIOException {
    try {
      Thread.sleep(PAUSE.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while looking for the leader");
    }
  }

  /** Null if no server answers as the leader; adds why, by endpoint. */
  private @Nullable Leader leader(ServerConfig config, Map<String, String> failures) {
    // With the epoch that the server there must have; 0 for any. An address that a server names may
    // lead to another cluster from here.
    Map<String, Long> endpoints = new LinkedHashMap<>();
    config.members().stream()
        .filter(member -> !member.id().equals(config.id()))
        .forEach(member -> endpoints.put(member.client().toString(), 0L));
    for (String endpoint : Set.copyOf(endpoints.keySet())) {
      try {
        ServerStatus status = status(endpoint);
        endpoints.putIfAbsent(status.getLeaderEndpoint(), status.getEpoch());
      } catch (StatusRuntimeException e) {
        // It is asked once more, for the members.
      }
    }
    // Of a server that knows no leader.
    endpoints.remove("");
    for (Map.Entry<String, Long> candidate : endpoints.entrySet()) {
      String endpoint = candidate.getKey();
      long epoch = candidate.getValue();
      try {
        String cluster = bootstrapState(endpoint).getCluster();
        if (!cluster.equals(config.cluster())) {
          failures.put(
              endpoint, "it belongs to the cluster " + cluster + ", not to " + config.cluster());
          continue;
        }
        MemberList members = members(endpoint);
        if (epoch == 0 || epoch == members.getEpoch()) {
          return new Leader(endpoint, members);
        }
        failures.put(endpoint, "it belongs to another cluster with the same name");
      } catch (StatusRuntimeException e) {
        failures.put(endpoint, NoAnswer.reason(e));
      }
    }
    return null;
  }

  /** Asks the leader to add a member, and waits until that votes. */
  void add(String leader, AddMemberRequest request, Duration timeout) {
    var unused = call(leader, timeout, stub -> stub.addMember(request));
  }

  private <R> R call(
      String endpoint, Duration timeout, Function<AdminGrpc.AdminBlockingStub, R> question) {
    NettyChannelBuilder builder = NettyChannelBuilder.forTarget(ServerNames.target(endpoint));
    ManagedChannel channel =
        (tls == null ? builder.usePlaintext() : builder.sslContext(tls)).build();
    try {
      return question.apply(
          AdminGrpc.newBlockingStub(channel)
              .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS));
    } finally {
      channel.shutdownNow();
    }
  }
}
