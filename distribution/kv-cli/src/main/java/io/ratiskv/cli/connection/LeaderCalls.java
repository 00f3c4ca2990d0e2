package io.ratiskv.cli.connection;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.client.Tls;
import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.server.bootstrap.RepeatedSteps;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the leader and sends it admin calls, retrying idempotent calls until the timeout. All calls
 * go to the one cluster that the endpoints belong to. Not thread-safe.
 */
public final class LeaderCalls implements AutoCloseable {
  private static final Duration RETRY_DELAY = Duration.ofMillis(200);
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

  /** How long a server may take to report its status to {@link #callMostAdvanced}. */
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private final Collection<String> endpoints;
  private final Duration timeout;
  private final @Nullable Tls tls;
  private final KvAdmin admin;
  private final KvAdmin quick;
  private final EndpointFailures failures;

  /** The cluster of the first endpoint that knew a leader. {@code clusterAt} is that endpoint. */
  private ClusterIdentity cluster;

  private String clusterAt = "";

  /** Creates a caller that connects with TLS, or in plaintext if {@code tls} is null. */
  public LeaderCalls(Collection<String> endpoints, Duration timeout, @Nullable Tls tls) {
    this(endpoints, "", timeout, tls);
  }

  /** Creates a caller that rejects a cluster with another name, unless {@code name} is empty. */
  LeaderCalls(Collection<String> endpoints, String name, Duration timeout, @Nullable Tls tls) {
    this.cluster = new ClusterIdentity(name, 0);
    this.endpoints = endpoints;
    this.timeout = timeout;
    this.tls = tls;
    this.failures = new EndpointFailures(tls != null);
    this.admin = KvAdmin.withTimeout(timeout, tls);
    this.quick = KvAdmin.withTimeout(STATUS_TIMEOUT, tls);
  }

  /**
   * Calls the leader, retrying until the timeout.
   *
   * @param request the call to make, given an admin client and the leader's endpoint
   * @throws RefusedException if the leader rejects the call
   * @throws AccessDeniedException if the caller lacks permission
   * @throws KvException the last failure, once the timeout has expired
   * @throws CommandException with {@link ExitCode#UNKNOWN} if an earlier attempt had an unknown
   *     outcome, because a rejected retry does not reveal whether that attempt was applied
   */
  public <R> R call(BiFunction<KvAdmin, String, R> request) {
    return call(request, true, null);
  }

  /**
   * Calls the leader like {@link #call}, but restarts the timeout whenever a new member has come
   * closer to the leader.
   *
   * @param member the client endpoint of that member
   */
  public <R> R callWhileCatchingUp(String member, BiFunction<KvAdmin, String, R> request) {
    return call(request, true, member);
  }

  /**
   * Waits until a leader is found, then calls it once without retrying. Use this for calls that
   * disrupt clients on every attempt, such as a leadership transfer.
   */
  public <R> R callOnce(BiFunction<KvAdmin, String, R> request) {
    return call(request, false, null);
  }

  /**
   * Calls the server that has {@linkplain EndpointOrder applied the most}, whether or not it is the
   * leader.
   *
   * @param notes receives the reason for each endpoint that is passed over
   * @throws KvException the last failure
   * @throws CommandException if the endpoints belong to two clusters
   */
  public <R> R callMostAdvanced(BiFunction<KvAdmin, String, R> request, Consumer<String> notes) {
    try (KvAdmin probe = KvAdmin.withTimeout(Collections.min(List.of(timeout, PATIENCE)), tls)) {
      return new EndpointOrder(
              endpoints,
              endpoint -> EndpointOrder.State.of(probe.status(endpoint)),
              (endpoint, found) -> checkCluster(endpoint, found, false),
              timeout.compareTo(PATIENCE) > 0)
          .call(endpoint -> request.apply(checked(admin), endpoint), notes);
    }
  }

  private <R> R call(
      BiFunction<KvAdmin, String, R> request, boolean repeatedly, @Nullable String member) {
    long start = System.nanoTime();
    List<Long> position = List.of();
    RepeatedSteps repeated = new RepeatedSteps();
    KvException unknown = null;
    KvException last = null;
    while (true) {
      String leader = leader(unknown != null);
      try {
        if (leader != null) {
          return request.apply(checked(admin), leader);
        }
      } catch (RefusedException | AccessDeniedException e) {
        throw failure(unknown, e);
      } catch (KvException e) {
        if (!repeatedly) {
          throw e;
        }
        unknown = e.outcome() == Outcome.UNKNOWN ? e : unknown;
        last = e;
      }
      ServerStatus joining = member == null ? null : status(checked(quick), member);
      ServerStatus.Step step = joining == null ? null : joining.step();
      if (step != null) {
        repeated.record(step.name(), step.doneBytes());
      }
      List<Long> reached = position(joining);
      if (!repeated.isOverLimit() && !reached.isEmpty() && !reached.equals(position)) {
        position = reached;
        start = System.nanoTime();
      }
      if (System.nanoTime() - start >= timeout.toNanos()) {
        throw last != null ? failure(unknown, last) : failures.noLeader(endpoints);
      }
      pause();
    }
  }

  /** Returns numbers that change while a server catches up; empty if it has received nothing. */
  private static List<Long> position(@Nullable ServerStatus status) {
    if (status == null) {
      return List.of();
    }
    ServerStatus.Step step = status.step();
    long applied = status.raft().appliedIndex();
    // A member that has caught up keeps applying entries, which is no progress of the change.
    return status.ready() || (step == null && applied < 0)
        ? List.of()
        : List.of(step == null ? 0 : step.doneBytes(), applied);
  }

  private static RuntimeException failure(@Nullable KvException unknown, KvException last) {
    if (unknown == null || last.outcome() == Outcome.UNKNOWN) {
      return last;
    }
    return new CommandException(
        ExitCode.UNKNOWN,
        unknown.getMessage()
            + "; a retry also failed, so the outcome of the first attempt is still unknown: "
            + last.getMessage(),
        unknown);
  }

  /**
   * Returns the leader, or else a follower that can relay to it; null if there is neither.
   *
   * @param isUnknown whether an earlier attempt may have taken effect
   */
  private @Nullable String leader(boolean isUnknown) {
    String leader = null;
    Map<String, ServerStatus> followers = new LinkedHashMap<>();
    for (String endpoint : endpoints) {
      ServerStatus status = configuredStatus(endpoint);
      if (status != null && isLeader(status)) {
        checkCluster(endpoint, status, isUnknown);
        leader = leader == null ? endpoint : leader;
      } else if (status != null && !status.raft().leaderEndpoint().isEmpty()) {
        checkCluster(endpoint, status, isUnknown);
        followers.put(endpoint, status);
      }
    }
    failures.checkCredentials();
    return leader != null ? leader : through(followers);
  }

  /** Returns the status of one of the endpoints, or records why there is none and returns null. */
  private @Nullable ServerStatus configuredStatus(String endpoint) {
    try {
      ServerStatus status = quick.status(endpoint);
      failures.responded(endpoint);
      return status;
    } catch (KvException e) {
      failures.failed(endpoint, e);
      return null;
    }
  }

  /** Returns the leader named by a follower, or else a follower that can relay, or else null. */
  private @Nullable String through(Map<String, ServerStatus> followers) {
    Set<String> asked = new HashSet<>(endpoints);
    for (ServerStatus follower : followers.values()) {
      String named = follower.raft().leaderEndpoint();
      ServerStatus status =
          cluster.epoch() != 0 && asked.add(named) ? status(checked(quick), named) : null;
      if (status != null && isLeader(status)) {
        return named;
      }
    }
    return followers.keySet().stream().filter(this::relays).findFirst().orElse(null);
  }

  private void checkCluster(String endpoint, ServerStatus status, boolean isUnknown) {
    checkCluster(endpoint, new ClusterIdentity(status.cluster(), status.epoch()), isUnknown);
  }

  private void checkCluster(String endpoint, ClusterIdentity found, boolean isUnknown) {
    if (clusterAt.isEmpty() && !found.matches(cluster)) {
      throw new CommandException(
          ExitCode.NOT_APPLIED,
          "%s belongs to the cluster %s, not to %s (not applied)"
              .formatted(endpoint, found.name(), cluster.name()));
    }
    if (cluster.epoch() == 0) {
      cluster = found;
      clusterAt = endpoint;
    } else if (!found.matches(cluster)) {
      throw new CommandException(
          isUnknown ? ExitCode.UNKNOWN : ExitCode.NOT_APPLIED,
          "the endpoints must belong to one cluster, but %s reported %s and %s reported %s (%s)"
              .formatted(
                  clusterAt,
                  cluster,
                  endpoint,
                  found,
                  isUnknown ? "unknown whether it was applied" : "not applied"));
    }
  }

  /** Returns a client whose calls only the cluster of the endpoints accepts. */
  private KvAdmin checked(KvAdmin any) {
    return any.forCluster(cluster.name(), cluster.epoch());
  }

  private static boolean isLeader(ServerStatus status) {
    return status.raft().role() == ServerStatus.Role.LEADER;
  }

  /** Returns the server's status, or null if it does not respond. */
  private static @Nullable ServerStatus status(KvAdmin via, String endpoint) {
    try {
      return via.status(endpoint);
    } catch (KvException e) {
      return null;
    }
  }

  /**
   * Returns whether the follower can relay calls. Tests this with a read-only call, because a
   * follower may still name a leader that has just failed.
   */
  private boolean relays(String follower) {
    try {
      var _ = checked(quick).members(follower);
      return true;
    } catch (KvException e) {
      return e instanceof AccessDeniedException;
    }
  }

  private static void pause() {
    try {
      Thread.sleep(RETRY_DELAY.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandException(ExitCode.UNKNOWN, "interrupted", e);
    }
  }

  @Override
  public void close() {
    admin.close();
    quick.close();
  }
}
