package io.ratiskv.server.bootstrap;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.ShellQuoting;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.protocol.v1.ClusterMember;
import io.ratiskv.protocol.v1.GetBootstrapStateRequest;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.ratis.ConnectionFailures;
import io.ratiskv.ratis.Waiting;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.ratis.storage.InitPermission;
import io.ratiskv.ratis.storage.NewCluster;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.RatisMapping;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.server.grpc.ClientPort;
import io.ratiskv.service.security.Security;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptors;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/**
 * Makes a server with an empty data directory a member of its cluster, unless it is a member that
 * lost its data. Such a member must not start: it may have voted, or acknowledged entries that it
 * no longer has.
 *
 * <p>The server polls its peers until it knows which case applies. It belongs to a new cluster if
 * all peers are new too, or if a peer that has already bootstrapped lists this server's incarnation
 * (the random id of its data directory) among the initial members. If a member lists another
 * incarnation, or none, this server has lost its data. An unreachable peer might be such a member,
 * so a new cluster cannot start without it.
 *
 * <p>If all servers are new, their volumes may only be missing. So a server on a network creates
 * the cluster only with an {@link InitPermission}. Its peers then find it as a member.
 */
public final class FirstStart {
  private static final Duration PAUSE = Duration.ofMillis(100);

  /** The wait for an operator can be long, and each poll opens a connection to each peer. */
  private static final Duration PAUSE_FOR_INIT = Duration.ofMillis(500);

  private static final Duration NO_LIMIT = Duration.ofNanos(Long.MAX_VALUE);
  private static final String WAITS_FOR_PEERS =
      "the cluster is bootstrapping and waits for its other servers";
  private static final String WAITS_FOR_INIT =
      "no server has data: they wait for their volumes, or for 'kv init' to create a new cluster";

  private final ServerConfig config;
  private final Incarnation incarnation;
  private final Function<String, BootstrapState> fetchState;

  /** Whether a peer has created the cluster, with this server as an initial member. */
  private boolean isCreated;

  /** Why this server's client port rejects calls. */
  private volatile String obstacle = WAITS_FOR_PEERS;

  /**
   * Creates an instance that calls {@code fetchState} to get the state of the peer at an endpoint.
   */
  FirstStart(
      ServerConfig config, Incarnation incarnation, Function<String, BootstrapState> fetchState) {
    this.config = config;
    this.incarnation = incarnation;
    this.fetchState = fetchState;
  }

  /**
   * Blocks until the server is a member, or is ready to be added as one. Waits for all servers of a
   * new cluster, and for {@code kv init} if it is on a network. A server that joins a cluster waits
   * for the leader instead. Interrupting the thread aborts the wait. A server that is already a
   * member does not wait, except for the {@link JoinCheck} and the {@link RulesCheck}.
   *
   * @param status receives what the server is waiting for, after each round of polling
   * @throws MemberDataLostException if the data directory is empty, but the cluster knows the
   *     server
   * @throws IOException if the servers are configured differently, the server is to join with the
   *     data of another epoch or with too little heap, the directory is replaced, a port is in use,
   *     or the file system fails
   * @throws IllegalArgumentException if the cluster has access rules, and this server has none
   */
  public static void run(
      ServerConfig configured, DataDirectory directory, Security security, Consumer<String> status)
      throws IOException {
    Incarnation incarnation = directory.incarnation();
    PeerAdminClient peers = new PeerAdminClient(security.asking());
    if (incarnation.isMember()) {
      if (configured.joins()) {
        new JoinCheck(configured, peers).run(incarnation.epoch());
      }
      RulesCheck.run(
          configured, peers, incarnation.epoch(), incarnation.isJoining(configured.data()));
      return;
    }
    directory.clearRaft();
    ServerConfig config = configured.as(incarnation.server().server());
    if (config.joins()) {
      PeerAdminClient.Leader leader = peers.awaitLeader(config, NO_LIMIT, status).orElseThrow();
      MemberList members = leader.members();
      rejectReplacedDirectory(config, incarnation);
      rejectUsedId(config, members);
      // A random id is retired under its name.
      rejectUsedId(configured, members);
      // A restored cluster has not retired the name, and knows only the id in the servers setting.
      rejectUsedId(configured.as(configured.self().id()), members);
      peers.checkHeap(config, leader);
      RulesCheck.run(config, peers, members.getEpoch(), true);
      directory.update(incarnation.asJoined(members.getEpoch()));
    } else {
      FirstStart start = new FirstStart(config, incarnation, peers::bootstrapState);
      Incarnation member;
      try {
        member = incarnation.asInitialMember(start.await(needsInit(config), security, status));
      } catch (MemberDataLostException e) {
        // The cluster exists, and its leader may know a more precise reason.
        Optional<PeerAdminClient.Leader> leader = peers.awaitLeader(config, Duration.ZERO, s -> {});
        if (leader.isPresent()) {
          MemberDataLostException.throwIfRemoved(configured.id(), leader.get().members());
        }
        throw e;
      }
      if (start.isCreated) {
        RulesCheck.run(config, peers, member.epoch(), false);
      }
      NewCluster.write(directory, member, RatisMapping.peers(config.members()));
      directory.update(member);
    }
  }

  /** Returns whether the server may create a cluster only with an {@link InitPermission}. */
  static boolean needsInit(ServerConfig config) {
    return !config.members().stream()
        .allMatch(member -> member.client().isLoopback() && member.raft().isLoopback());
  }

  /** Returns the bootstrap state that a server reports to its peers. */
  public static BootstrapState state(Incarnation incarnation) {
    return BootstrapState.newBuilder()
        .setCluster(incarnation.server().cluster())
        .setServer(incarnation.server().server())
        .setIncarnation(incarnation.number())
        .setMember(incarnation.isMember())
        .putAllInitialMembers(incarnation.initialMembers())
        .setFeatureLevel(FeatureLevel.NEWEST)
        .setEpoch(incarnation.epoch())
        .build();
  }

  /** Keeps a server that has waited from overwriting a volume that was mounted meanwhile. */
  private static void rejectReplacedDirectory(ServerConfig config, Incarnation opened)
      throws IOException {
    if (Incarnation.of(config.data()).filter(opened::equals).isEmpty()) {
      throw new IOException(
          "the data directory "
              + config.data()
              + " was mounted, replaced or became unreadable while the server waited. Start the"
              + " server again");
    }
  }

  /** Rejects a current or retired id: peers would rely on votes and entries that are lost. */
  private static void rejectUsedId(ServerConfig config, MemberList list)
      throws MemberDataLostException {
    if (list.getMembersList().stream()
        .map(ClusterMember::getServer)
        .anyMatch(config.id()::equals)) {
      throw new MemberDataLostException(
          String.format(
              "the data directory %s is empty, but %s is already a member of the cluster. A new"
                  + " server must join under another id. If this server is that member, mount its"
                  + " volume or, if its data is lost, run 'kv rejoin'",
              config.data(), config.id()));
    }
    if (list.getRetiredList().contains(config.id())) {
      throw MemberDataLostException.retired(config.id());
    }
  }

  /**
   * Waits until the cluster can start, and serves this server's bootstrap state meanwhile.
   *
   * @return the incarnations of all initial members, by id
   */
  private Map<String, String> await(boolean needsInit, Security security, Consumer<String> status)
      throws IOException {
    Server server = listen(security);
    Waiting waiting = new Waiting(status);
    try {
      while (true) {
        Map<String, String> incarnations = new HashMap<>(Map.of(config.id(), incarnation.number()));
        Map<String, String> missing = ask(incarnations);
        rejectReplacedDirectory(config, incarnation);
        boolean lacksInit = needsInit && !isCreated && !InitPermission.isGranted(config.data());
        if (missing.isEmpty() && !lacksInit) {
          return incarnations;
        }
        obstacle = missing.isEmpty() ? WAITS_FOR_INIT : WAITS_FOR_PEERS;
        if (missing.isEmpty()) {
          waiting.say(withoutInit());
        } else {
          waiting.say(
              config.id() + " is new, and waits for",
              missing,
              ": a new cluster starts once all of its servers run"
                  + (lacksInit ? ", and 'kv init' has run for one of them" : "")
                  + ". If this server had data, stop it and check that its volume is mounted. If"
                  + " that data is lost, run 'kv rejoin'");
        }
        Thread.sleep((missing.isEmpty() ? PAUSE_FOR_INIT : PAUSE).toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the cluster to start");
    } finally {
      end(server);
    }
  }

  private String withoutInit() {
    return String.format(
        "no server of the cluster %s has data, so %s waits. If the cluster had data, stop its"
            + " servers, and mount their volumes or restore a backup. To create a new, empty"
            + " cluster, create the empty file 'init' in this server's data directory, or run this"
            + " once, on this host: kv init --data %s",
        config.cluster(), config.id(), ShellQuoting.quote(config.data().toString()));
  }

  /** Stops the temporary gRPC server and waits, because the real service needs its port. */
  private static void end(Server server) {
    try {
      server.shutdownNow().awaitTermination();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Polls the peers once, and adds their incarnations to the map. Returns the ids of the peers that
   * did not respond, each with the reason.
   */
  Map<String, String> ask(Map<String, String> incarnations) throws IOException {
    Map<String, String> missing = new TreeMap<>();
    for (Member peer : config.others()) {
      BootstrapState reply;
      try {
        reply = fetchState.apply(peer.client().toString());
      } catch (StatusRuntimeException e) {
        missing.put(peer.id(), ConnectionFailures.reason(e));
        continue;
      }
      check(peer, reply);
      RulesCheck.run(config, reply);
      if (reply.getMember()) {
        incarnations.putAll(reply.getInitialMembersMap());
        isCreated = true;
        return Map.of();
      }
      incarnations.put(peer.id(), reply.getIncarnation());
    }
    return Collections.unmodifiableMap(missing);
  }

  private void check(Member peer, BootstrapState reply) throws IOException {
    boolean sameCluster = reply.getCluster().equals(config.cluster());
    // Check this first: the other checks also fail if servers have since rejoined under new ids.
    if (sameCluster
        && reply.getMember()
        && !incarnation.number().equals(reply.getInitialMembersMap().get(config.id()))) {
      throw new MemberDataLostException(
          String.format(
              "the data directory %s is empty, but the cluster exists: %s at %s is a member of it."
                  + " If this server's volume is not mounted, mount it. A"
                  + " member that lost its data may have voted or acknowledged entries, so it must"
                  + " rejoin under a new id. A server that never was a member needs --join",
              config.data(), reply.getServer(), peer.client()));
    }
    if (!sameCluster || !reply.getServer().equals(peer.id())) {
      throw new IOException(
          String.format(
              "%s is server %s of cluster %s, but the settings expect server %s of cluster %s. Check the settings 'servers' and 'cluster'",
              peer.client(), reply.getServer(), reply.getCluster(), peer.id(), config.cluster()));
    }
    // With different member lists, two majorities might not overlap.
    Set<String> ids = config.members().stream().map(Member::id).collect(Collectors.toSet());
    Set<String> initialMembers = reply.getInitialMembersMap().keySet();
    if (initialMembers.contains(config.id()) && !initialMembers.equals(ids)) {
      throw new IOException(
          String.format(
              "the cluster was created with the servers %s, as %s says, but this server is"
                  + " configured with %s",
              new TreeSet<>(initialMembers), peer.id(), new TreeSet<>(ids)));
    }
    if (!reply.getMember() && !reply.getMembersList().equals(members())) {
      throw new IOException(
          String.format(
              "all servers of a new cluster need the same servers setting, but this one has %s and %s has %s",
              members(), peer.id(), reply.getMembersList()));
    }
    int level = reply.getFeatureLevel();
    if (level != FeatureLevel.NEWEST) {
      throw new IOException(
          String.format(
              "the servers of a new cluster must have the same version: %s supports feature level"
                  + " %s, %s supports %s",
              peer.id(), level, config.id(), FeatureLevel.NEWEST));
    }
  }

  private List<String> members() {
    return config.members().stream().map(Member::toString).sorted().toList();
  }

  private Server listen(Security security) throws IOException {
    AdminGrpc.AdminImplBase admin =
        new AdminGrpc.AdminImplBase() {
          @Override
          public void getBootstrapState(
              GetBootstrapStateRequest request, StreamObserver<BootstrapState> out) {
            out.onNext(
                state(incarnation).toBuilder()
                    .addAllMembers(members())
                    .setRulesDigest(security.rules().digest())
                    .build());
            out.onCompleted();
          }
        };
    InetSocketAddress address = config.clientListener().address();
    ServerInterceptor onlyBootstrap = new OnlyBootstrap(() -> obstacle);
    Server server =
        ClientPort.build(
            ClientPort.open(address, security),
            ServerInterceptors.intercept(admin, onlyBootstrap),
            ServerInterceptors.intercept(new KvGrpc.KvImplBase() {}, onlyBootstrap));
    ClientPort.listen(server, address);
    return server;
  }

  /** Fails all calls except GetBootstrapState with UNAVAILABLE, which clients retry. */
  private record OnlyBootstrap(Supplier<String> reason) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      if (call.getMethodDescriptor().equals(AdminGrpc.getGetBootstrapStateMethod())) {
        return next.startCall(call, headers);
      }
      call.close(Status.UNAVAILABLE.withDescription(reason.get()), new Metadata());
      return new ServerCall.Listener<>() {};
    }
  }
}
