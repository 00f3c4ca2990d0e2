package io.ratiskv.server.bootstrap;

import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.protocol.ServerNames;
import io.ratiskv.protocol.v1.AddMemberRequest;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.protocol.v1.GetBootstrapStateRequest;
import io.ratiskv.protocol.v1.GetMemberStatusesRequest;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.ListMembersRequest;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.protocol.v1.MemberStatuses;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.ConnectionFailures;
import io.ratiskv.ratis.Waiting;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.Credentials;
import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import io.ratiskv.statemachine.snapshot.DataHeap;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/**
 * Calls the Admin service of other servers on their client ports, independently of Raft. Opens a
 * connection for each call. Queries time out after two seconds. Thread-safe.
 */
public final class PeerAdminClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** A wait for further replies that is longer than the timeout of any query. */
  static final Duration ALL_REPLIES = Duration.ofHours(1);

  /** The delay between two attempts to find the leader. */
  private static final Duration PAUSE = Duration.ofMillis(200);

  private final @Nullable SslContext tls;
  private final ClusterIdentity cluster;

  /** Creates a client that connects with these credentials, or in plaintext if they are null. */
  public PeerAdminClient(@Nullable Credentials credentials) {
    this(credentials == null ? null : credentials.asking(), ClusterIdentity.ANY);
  }

  private PeerAdminClient(@Nullable SslContext tls, ClusterIdentity cluster) {
    this.tls = tls;
    this.cluster = cluster;
  }

  /** Returns a client whose calls fail unless they reach this cluster. */
  public PeerAdminClient of(ClusterIdentity expected) {
    return new PeerAdminClient(tls, expected);
  }

  /**
   * Makes a call to all other configured servers concurrently, so that silent ones share one
   * timeout. Returns the results of the calls that did not fail, in the order of the settings.
   */
  static <R> List<R> askOthers(ServerConfig config, Function<Member, R> call) {
    return askOthers(config, ALL_REPLIES, call);
  }

  private static <R> List<R> askOthers(
      ServerConfig config, Duration afterFirstReply, Function<Member, R> call) {
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(DaemonThreads.named("kv-ask-servers"))) {
      List<CompletableFuture<Optional<R>>> replies =
          config.others().stream()
              .map(member -> TaskMonitor.supplyAsync(() -> attempt(call, member), threads))
              .toList();
      for (CompletableFuture<Optional<R>> reply : replies) {
        var _ =
            reply.thenAccept(result -> result.ifPresent(_ -> abandon(replies, afterFirstReply)));
      }
      List<R> results = replies.stream().flatMap(reply -> reply.join().stream()).toList();
      // The interrupt cancels the abandoned calls.
      threads.shutdownNow();
      return results;
    }
  }

  /**
   * Like {@link #askOthers}, but asks again if no server responds. The first call of a process
   * loads gRPC and TLS, which can use up its timeout.
   *
   * @param afterFirstReply how long to wait for the other servers once one has responded
   */
  static <R> List<R> askOthersPatiently(
      ServerConfig config, Duration afterFirstReply, Function<Member, R> call) {
    List<R> replies = askOthers(config, afterFirstReply, call);
    return replies.isEmpty() ? askOthers(config, afterFirstReply, call) : replies;
  }

  private static <R> void abandon(List<CompletableFuture<Optional<R>>> replies, Duration delay) {
    for (CompletableFuture<Optional<R>> reply : replies) {
      var _ = reply.completeOnTimeout(Optional.empty(), delay.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private static <R> Optional<R> attempt(Function<Member, R> call, Member member) {
    try {
      return Optional.of(call.apply(member));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  /** Returns a server's bootstrap state. Throws like {@link #status}. */
  BootstrapState bootstrapState(String endpoint) {
    BootstrapState state =
        call(
            endpoint,
            TIMEOUT,
            stub -> stub.getBootstrapState(GetBootstrapStateRequest.getDefaultInstance()));
    cluster.verify(state.getCluster(), state.getEpoch());
    return state;
  }

  /** Returns the highest feature level that a server supports; 0 if it does not respond. */
  public int featureLevel(String endpoint) {
    try {
      return bootstrapState(endpoint).getFeatureLevel();
    } catch (StatusRuntimeException e) {
      return 0;
    }
  }

  /**
   * Returns the bootstrap states of all members but {@code self}, by id. A state is empty if that
   * member does not respond, has not started yet, or a different server responds at its address.
   *
   * @param endpoints the members' client endpoints, by id
   */
  public Map<String, Optional<BootstrapState>> otherStates(
      BootstrapState self, Map<String, String> endpoints) {
    Map<String, Optional<BootstrapState>> states = new LinkedHashMap<>();
    for (Map.Entry<String, String> member : endpoints.entrySet()) {
      if (member.getKey().equals(self.getServer())) {
        continue;
      }
      try {
        BootstrapState reply = bootstrapState(member.getValue());
        // Only a server that still waits for its first start lists its configured members.
        boolean isThatMember =
            reply.getMembersCount() == 0
                && reply.getCluster().equals(self.getCluster())
                && reply.getServer().equals(member.getKey());
        states.put(member.getKey(), isThatMember ? Optional.of(reply) : Optional.empty());
      } catch (StatusRuntimeException e) {
        states.put(member.getKey(), Optional.empty());
      }
    }
    return states;
  }

  /**
   * Returns the status of the server at an endpoint.
   *
   * @throws StatusRuntimeException if the call fails or times out
   */
  public ServerStatus status(String endpoint) {
    ServerStatus status =
        call(endpoint, TIMEOUT, stub -> stub.getStatus(GetStatusRequest.getDefaultInstance()));
    cluster.verify(status.getCluster(), status.getEpoch());
    return status;
  }

  /** Has a server ask its other members for their statuses. Throws like {@link #status}. */
  MemberStatuses memberStatuses(String endpoint, List<String> except) {
    var request = GetMemberStatusesRequest.newBuilder().addAllExcept(except).build();
    return call(endpoint, TIMEOUT, stub -> stub.getMemberStatuses(request));
  }

  /** Returns the members, as listed by a leader with a quorum. Throws like {@link #status}. */
  MemberList members(String endpoint) {
    MemberList list =
        call(endpoint, TIMEOUT, stub -> stub.listMembers(ListMembersRequest.getDefaultInstance()));
    cluster.verify("", list.getEpoch());
    return list;
  }

  /**
   * A cluster's leader, and the members that it lists.
   *
   * @param endpoint the leader's client endpoint
   */
  record Leader(String endpoint, MemberList members) {}

  /**
   * Polls until the cluster's leader responds. Ignores servers of other clusters.
   *
   * @param config this server's configuration, which lists at least some of the members
   * @param status receives progress messages during the wait
   * @return the leader; empty on timeout
   */
  Optional<Leader> awaitLeader(ServerConfig config, Duration timeout, Consumer<String> status)
      throws InterruptedIOException {
    long start = System.nanoTime();
    Waiting waiting = new Waiting(status);
    while (true) {
      Map<String, String> failures = new LinkedHashMap<>();
      Leader leader = leader(config, List.of(), failures);
      if (leader != null || System.nanoTime() - start > timeout.toNanos()) {
        return Optional.ofNullable(leader);
      }
      waiting.say(
          config.id() + " is waiting to join a cluster, but finds no leader at", failures, "");
      pause(PAUSE);
    }
  }

  /**
   * Checks that a server that is about to join has the heap for the leader's data. Does nothing for
   * the rocksdb engine, or if the leader does not respond: its snapshot is checked too.
   *
   * @throws IOException if the data is larger than the heap
   */
  void checkHeap(ServerConfig config, Leader leader) throws IOException {
    if (config.storage().isOnDisk()) {
      return;
    }
    ServerStatus status;
    try {
      status = status(leader.endpoint());
    } catch (StatusRuntimeException e) {
      return;
    }
    DataHeap.of(status.getKeys(), status.getBytes(), MemoryShare.HEAP_BYTES).check();
  }

  /** Looks for the leader once, through the configured members and these client endpoints. */
  Optional<Leader> findLeader(ServerConfig config, Collection<String> known) {
    return Optional.ofNullable(leader(config, known, new LinkedHashMap<>()));
  }

  /** Returns the leader, or null if none responds within a second. */
  @Nullable Leader presentLeader(ServerConfig config) {
    return TaskMonitor.<@Nullable Leader>supplyAsync(
            () -> leader(config, List.of(), new LinkedHashMap<>()),
            DaemonThreads.pool("kv-find-leader", 1))
        .completeOnTimeout(null, 1, TimeUnit.SECONDS)
        .join();
  }

  static void pause(Duration time) throws InterruptedIOException {
    try {
      Thread.sleep(time.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while looking for the leader");
    }
  }

  /** Returns the leader, or null. Adds the reason for each failed endpoint to {@code failures}. */
  private @Nullable Leader leader(
      ServerConfig config, Collection<String> known, Map<String, String> failures) {
    // Maps each candidate to the cluster epoch that it must have; 0 for any. A leader address that
    // a peer reports may belong to a different cluster when it is resolved on this host.
    Map<String, Long> endpoints = new LinkedHashMap<>();
    config.others().forEach(member -> endpoints.put(member.client().toString(), cluster.epoch()));
    known.stream()
        .filter(each -> !each.isEmpty())
        .forEach(each -> endpoints.put(each, cluster.epoch()));
    for (String endpoint : Set.copyOf(endpoints.keySet())) {
      try {
        ServerStatus status = status(endpoint);
        long epoch = status.getEpoch() == 0 ? cluster.epoch() : status.getEpoch();
        endpoints.putIfAbsent(status.getLeaderEndpoint(), epoch);
      } catch (StatusRuntimeException e) {
        // The loop below calls this endpoint again, and records the failure.
      }
    }
    // A server that knows no leader reports an empty endpoint.
    endpoints.remove("");
    for (Map.Entry<String, Long> candidate : endpoints.entrySet()) {
      String endpoint = candidate.getKey();
      PeerAdminClient checked = of(new ClusterIdentity(config.cluster(), candidate.getValue()));
      try {
        return new Leader(endpoint, checked.members(endpoint));
      } catch (StatusRuntimeException e) {
        failures.put(endpoint, ConnectionFailures.reason(e));
      }
    }
    return null;
  }

  /** Asks the leader to add a member, and waits until the member is a voter. */
  void add(Leader leader, AddMemberRequest request, Duration timeout) {
    PeerAdminClient checked = of(new ClusterIdentity(cluster.name(), leader.members.getEpoch()));
    var _ = checked.call(leader.endpoint, timeout, stub -> stub.addMember(request));
  }

  private <R> R call(
      String endpoint, Duration timeout, Function<AdminGrpc.AdminBlockingStub, R> rpc) {
    NettyChannelBuilder builder = NettyChannelBuilder.forTarget(ServerNames.target(endpoint));
    ManagedChannel channel =
        (tls == null ? builder.usePlaintext() : builder.sslContext(tls)).build();
    try {
      return rpc.apply(
          AdminGrpc.newBlockingStub(channel)
              .withInterceptors(
                  MetadataUtils.newAttachHeadersInterceptor(cluster.addTo(new Metadata())))
              .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS));
    } finally {
      channel.shutdownNow();
    }
  }
}
