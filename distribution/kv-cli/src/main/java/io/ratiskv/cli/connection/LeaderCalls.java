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
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds the leader and calls it. Repeats calls that are safe to repeat until the timeout. All calls
 * go to one cluster, the one that the endpoints belong to. Not thread-safe.
 */
public final class LeaderCalls implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration ONE_STATUS = Duration.ofSeconds(2);

  private final Collection<String> endpoints;
  private final Duration timeout;
  private final KvAdmin admin;
  private final KvAdmin quick;

  /** The cluster of the first endpoint that knew a leader, and that endpoint. */
  private @Nullable ClusterIdentity cluster;

  private String clusterAt = "";

  /** With TLS, or in plain text if that is null. */
  public LeaderCalls(Collection<String> endpoints, Duration timeout, @Nullable Tls tls) {
    this.endpoints = endpoints;
    this.timeout = timeout;
    this.admin = KvAdmin.withTimeout(timeout, tls);
    this.quick = KvAdmin.withTimeout(ONE_STATUS, tls);
  }

  /**
   * Asks.
   *
   * @param question to an admin and the leader's endpoint
   * @throws RefusedException as the leader says
   * @throws AccessDeniedException if it doesn't let this one ask
   * @throws KvException the last failure, when time is up
   * @throws CommandException as unknown, where that is so of an earlier attempt: that a later one
   *     was refused doesn't tell what came of it
   */
  public <R> R ask(BiFunction<KvAdmin, String, R> question) {
    return ask(question, true);
  }

  /**
   * As {@link #ask}, for what costs the clients something each time: waits until a leader is found,
   * and asks it once, whatever it answers.
   */
  public <R> R askOnce(BiFunction<KvAdmin, String, R> question) {
    return ask(question, false);
  }

  /** Calls the first endpoint once, whether or not it is the leader. */
  public <R> R askFirst(BiFunction<KvAdmin, String, R> question) {
    return question.apply(admin, endpoints.iterator().next());
  }

  private <R> R ask(BiFunction<KvAdmin, String, R> question, boolean repeatedly) {
    long start = System.nanoTime();
    KvException unknown = null;
    KvException last = null;
    while (true) {
      String leader = leader(unknown != null);
      try {
        if (leader != null) {
          return question.apply(admin, leader);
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
      if (System.nanoTime() - start >= timeout.toNanos()) {
        throw last != null
            ? failure(unknown, last)
            : new CommandException(
                ExitCode.NOT_APPLIED, "no leader found; tried " + endpoints + " (not applied)");
      }
      pause();
    }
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
      ServerStatus status = status(endpoint);
      if (status != null && isLeader(status)) {
        checkCluster(endpoint, status, isUnknown);
        leader = leader == null ? endpoint : leader;
      } else if (status != null && !status.raft().leaderEndpoint().isEmpty()) {
        checkCluster(endpoint, status, isUnknown);
        followers.put(endpoint, status);
      }
    }
    return leader != null ? leader : through(followers);
  }

  /** Returns the leader that a follower names, or else a follower that relays, or null. */
  private @Nullable String through(Map<String, ServerStatus> followers) {
    Set<String> asked = new HashSet<>(endpoints);
    for (ServerStatus follower : followers.values()) {
      String named = follower.raft().leaderEndpoint();
      ServerStatus status = asked.add(named) ? status(named) : null;
      if (status != null && isLeader(status) && ClusterIdentity.of(status).equals(cluster)) {
        return named;
      }
    }
    return followers.keySet().stream().filter(this::relays).findFirst().orElse(null);
  }

  private void checkCluster(String endpoint, ServerStatus status, boolean isUnknown) {
    ClusterIdentity found = ClusterIdentity.of(status);
    if (cluster == null || cluster.epoch() == 0) {
      cluster = found;
      clusterAt = endpoint;
    } else if (found.epoch() != 0 && !found.equals(cluster)) {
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

  private static boolean isLeader(ServerStatus status) {
    return status.raft().role() == ServerStatus.Role.LEADER;
  }

  /** Returns null if the server does not respond; another may. */
  private @Nullable ServerStatus status(String endpoint) {
    try {
      return quick.status(endpoint);
    } catch (KvException e) {
      return null;
    }
  }

  /** A follower also names a leader that has just failed, so this tries a harmless call. */
  private boolean relays(String follower) {
    try {
      var unused = quick.members(follower);
      return true;
    } catch (KvException e) {
      return e instanceof AccessDeniedException;
    }
  }

  private static void pause() {
    try {
      Thread.sleep(PAUSE.toMillis());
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
