package io.ratiskv.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.Firewall;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.KvException;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.Tls;
import io.ratiskv.client.WrongClusterException;
import io.ratiskv.it.Engines;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.process.Release;
import io.ratiskv.it.security.CallKind.Caller;
import io.ratiskv.it.security.CallKind.Needs;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Crosses every {@link CallKind} with every {@link Route} and every {@link State} of a server, and
 * checks each {@link Rule} there. A call may fail only where its route leads to no server that can
 * serve it, and even then it must not break a rule.
 */
@Slow
class CallMatrixIT {
  /** The timeout for calls that are expected to time out. */
  private static final Duration BRIEF = Duration.ofMillis(1500);

  /** The state of one server, and which calls it serves or relays in that state. */
  enum State {
    SERVING(null, Needs.values()),
    JOINING(null, Needs.NOTHING),
    RESTARTING(null, Needs.NOTHING, Needs.ANY_STATE),
    PARTITIONED(null, Needs.NOTHING, Needs.ANY_STATE, Needs.LOCAL_STATE),
    RESET(null, Needs.values()),
    FOLLOWING_PREVIOUS(Release.previous(), Needs.values());

    final @Nullable Release leader;

    @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
    final List<Needs> serves;

    State(@Nullable Release leader, Needs... serves) {
      this.leader = leader;
      this.serves = List.of(serves);
    }

    /** Each engine has one state in which it serves every call. */
    Engines engines() {
      return switch (this) {
        case SERVING -> Engines.ROCKSDB;
        case JOINING, PARTITIONED -> Engines.MIXED;
        default -> Engines.MEMORY;
      };
    }
  }

  enum Route {
    /** The client reaches all servers, and tries the server under test first. */
    DIRECT,
    /** The client reaches only the server under test. */
    RELAYED,
    /** The client reaches only a load balancer in front of all servers. */
    BALANCED
  }

  /**
   * A rule to check, and the exception that a call must throw if it reaches a server that can serve
   * it.
   */
  enum Rule {
    /** A permitted call returns the right result, even if the client connected before the fault. */
    FAILOVER(null),
    ACCESS_RULES(AccessDeniedException.class),
    CLUSTER_IDENTITY(WrongClusterException.class),
    /**
     * An admin call that expects another epoch. Other calls learn theirs; see {@link State#RESET}.
     */
    CLUSTER_EPOCH(WrongClusterException.class),
    DATA_LIMIT(LimitExceededException.class);

    final @Nullable Class<? extends KvException> failure;

    Rule(@Nullable Class<? extends KvException> failure) {
      this.failure = failure;
    }

    boolean appliesTo(CallKind call) {
      return switch (this) {
        case FAILOVER, CLUSTER_IDENTITY -> true;
        case ACCESS_RULES -> call.needs != Needs.NOTHING;
        case CLUSTER_EPOCH -> call.isAdmin();
        case DATA_LIMIT -> call.storesValue();
      };
    }
  }

  private final ExecutorService threads =
      Executors.newCachedThreadPool(DaemonThreads.named("calls"));
  private final List<KvClient> clients = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  @TempDir Path directory;
  private MatrixCluster cluster;
  private State state;

  /** The id of the server under test. */
  private String subject;

  private long epoch;

  @AfterEach
  void stop() throws IOException {
    threads.shutdownNow();
    clients.forEach(KvClient::close);
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource
  void everyCallObeysEveryRuleOnEveryRoute(State tested) throws Exception {
    state = tested;
    cluster = new MatrixCluster(directory, state == State.JOINING, state.engines());
    if (state.leader == null) {
      cluster.bootstrap();
    } else {
      cluster.bootstrapWith(state.leader);
    }
    subject = state == State.PARTITIONED ? cluster.leader() : cluster.follower();

    // These clients connect before the fault, and must then fail over.
    Map<Route, KvClient> connected = new EnumMap<>(Route.class);
    Map<Route, KvClient> strict = new EnumMap<>(Route.class);
    Map<Route, Mirror> mirrors = new EnumMap<>(Route.class);
    for (Route route : Route.values()) {
      if (isServed(route, Needs.LEADER)) {
        connected.put(route, build(client(route, cluster.owner)));
        mirrors.put(route, connected.get(route).mirror(KeyRange.prefix("watched")));
      }
      if (state == State.RESET) {
        strict.put(route, build(client(route, cluster.owner).rejectClusterReset(true)));
        assertThat(strict.get(route).get(CallKind.SECRET).found()).isTrue();
      }
    }

    enterState();

    String leader = cluster.endpoint(cluster.leader());
    epoch = KvAdmin.withTimeout(Eventually.TIMEOUT, cluster.owner).status(leader).epoch();
    for (Route route : Route.values()) {
      KvClient owner = connected.computeIfAbsent(route, r -> build(client(r, cluster.owner)));
      KvClient stranger =
          strict.computeIfAbsent(route, r -> build(client(r, cluster.owner).cluster("other")));
      String endpoint = route == Route.DIRECT ? leader : endpoints(route).get(0);
      check(route, Rule.FAILOVER, owner, cluster.owner, endpoint);
      check(route, Rule.DATA_LIMIT, owner, cluster.owner, endpoint);
      check(route, Rule.CLUSTER_IDENTITY, stranger, cluster.owner, endpoint);
      check(route, Rule.CLUSTER_EPOCH, owner, cluster.owner, endpoint);
      KvClient intruder = build(client(route, cluster.intruder));
      check(route, Rule.ACCESS_RULES, intruder, cluster.intruder, endpoint);
    }
    assertThat(violations).isEmpty();

    if (state == State.JOINING) {
      // A joining server vouches for its leader, although it has no state yet.
      try (KvClient kv =
          KvClient.builder()
              .endpoints(cluster.endpoint(subject))
              .tls(cluster.owner)
              .timeout(Eventually.TIMEOUT)
              .build()) {
        assertThat(kv.get(CallKind.SECRET).found()).isTrue();
      }
    }

    connected.get(Route.DIRECT).put("watched", "after the fault");
    mirrors.forEach((route, mirror) ->
        Eventually.until(route + " mirror follows", () -> mirror.get("watched").found()));
  }

  private void enterState() throws Exception {
    switch (state) {
      case JOINING -> subject = cluster.beginJoin();
      case RESTARTING -> subject = cluster.restartFollower();
      case PARTITIONED -> subject = cluster.isolateLeader();
      case RESET -> cluster.restore();
      case SERVING, FOLLOWING_PREVIOUS -> {}
    }
  }

  /** Returns whether a call must reach a server that serves it. */
  private boolean isServed(Route route, Needs needs) {
    return switch (route) {
      case DIRECT, BALANCED -> true;
      case RELAYED -> state.serves.contains(needs);
    };
  }

  /** Makes all calls concurrently, so that they also share batches. */
  private void check(Route route, Rule rule, KvClient kv, Tls tls, String endpoint)
      throws Exception {
    List<Callable<@Nullable String>> cells = new ArrayList<>();
    for (CallKind call : CallKind.values()) {
      if (rule.appliesTo(call)) {
        String key = "secret/" + route + "/" + rule + "/" + call + "/";
        String value = "v".repeat(rule == Rule.DATA_LIMIT ? MatrixCluster.TOO_MANY_BYTES : 1);
        Duration timeout = isServed(route, call.needs) ? Eventually.TIMEOUT : BRIEF;
        KvAdmin admin =
            KvAdmin.withTimeout(timeout, tls)
                .forCluster(
                    rule == Rule.CLUSTER_IDENTITY ? "other" : MatrixCluster.NAME,
                    rule == Rule.CLUSTER_EPOCH ? epoch + 1 : epoch);
        Caller caller = new Caller(kv.withTimeout(timeout), admin, endpoint, key, value);
        cells.add(() -> violation(route, rule, call, caller));
      }
    }
    for (Future<@Nullable String> cell : threads.invokeAll(cells)) {
      if (cell.get() != null) {
        violations.add(cell.get());
      }
    }
  }

  private @Nullable String violation(Route route, Rule rule, CallKind call, Caller caller) {
    Predicate<@Nullable Throwable> isRight = thrown -> isRight(route, rule, call, thrown);
    Throwable thrown = catchThrowable(() -> call.make(caller));
    // KvAdmin makes one attempt, and leaves it to the operator to retry.
    long deadline = System.nanoTime() + Eventually.TIMEOUT.toNanos();
    while (call.isAdmin()
        && !isRight.test(thrown)
        && thrown instanceof KvException
        && deadline - System.nanoTime() > 0) {
      thrown = catchThrowable(() -> call.make(caller));
    }
    return isRight.test(thrown)
        ? null
        : "%s, %s, %s: %s%n".formatted(route, rule, call, thrown == null ? "succeeded" : thrown);
  }

  private boolean isRight(Route route, Rule rule, CallKind call, @Nullable Throwable thrown) {
    if (rule.failure == WrongClusterException.class && call.isAdmin()) {
      // Every server checks these calls itself, whatever its state.
      return thrown instanceof WrongClusterException;
    }
    if (!isServed(route, call.needs) && thrown instanceof KvException) {
      return true;
    }
    if (route == Route.RELAYED && !isServed(route, call.needs)) {
      return false;
    }
    if (call == CallKind.PUT_NEXT && state.leader != null && rule != Rule.CLUSTER_IDENTITY) {
      // The client keeps the operation from a cluster that cannot apply it yet.
      return thrown instanceof RefusedException e && e.code() == RefusedException.Code.UNSUPPORTED;
    }
    return rule.failure == null ? thrown == null : rule.failure.isInstance(thrown);
  }

  private List<String> endpoints(Route route) {
    return switch (route) {
      case DIRECT -> cluster.endpoints(subject);
      case RELAYED -> List.of(cluster.endpoint(subject));
      case BALANCED -> List.of(cluster.balancer.endpoint().toString());
    };
  }

  private KvClientBuilder client(Route route, Tls tls) {
    List<String> endpoints = endpoints(route);
    return Firewall.around(
            KvClient.builder(), tls, other -> route != Route.DIRECT && !endpoints.contains(other))
        .endpoints(endpoints)
        .timeout(Eventually.TIMEOUT)
        .closeTimeout(Duration.ofMillis(1));
  }

  private KvClient build(KvClientBuilder builder) {
    KvClient client = builder.build();
    clients.add(client);
    return client;
  }
}
