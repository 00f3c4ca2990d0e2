package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.net.Endpoint;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next server to try, and the backoff before the attempt. Follows redirects; without
 * one, picks the least recently tried server. If the leader is unreachable, asks the server that
 * sent the redirect to relay. Guarded by the engine's lock.
 */
public final class LeaderFinder {
  /** The maximum number of known endpoints, including the configured ones. */
  static final int MAX_KNOWN = 64;

  /** The number of redirects that are followed without backoff. More suggest a redirect loop. */
  private static final int PROMPT_REDIRECTS = 2;

  /**
   * The maximum backoff while any server responds. An election is then in progress, which finishes
   * sooner than the backoff for unreachable servers.
   */
  private static final long MAX_ELECTION_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * The maximum multiplier of the timeout for a server's first response, which grows per attempt.
   */
  public static final int MAX_TIMES = 3;

  /** How long a failed connection attempt makes the client prefer a relay to that server. */
  private static final long UNREACHABLE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The longer period for a discovered address, which may never be reachable from this client. */
  private static final long UNREACHABLE_HINT_NANOS = TimeUnit.MINUTES.toNanos(10);

  /**
   * After this many responses without a leader (a few seconds), the responding servers may be a
   * minority partition.
   */
  private static final int MAX_LEADERLESS = 60;

  private final List<Endpoint> configured;

  /** Known servers that were unreachable, each with the time at which that mark expires. */
  private final Map<Endpoint, Long> unreachableUntil = new HashMap<>();

  /** The known servers, from least to most recently tried. */
  private final List<Endpoint> known;

  /**
   * Servers that stopped responding, each with the time until which it is tried last. The other
   * servers elect a leader in the meantime, and redirect to such a server only if they can still
   * reach it.
   */
  private final Map<Endpoint, Long> silentUntil = new HashMap<>();

  /** Known servers that stopped responding, and have not responded since. */
  private final Set<Endpoint> suspects = new HashSet<>();

  private final Tuning tuning;
  private final Backoff backoff;
  private @Nullable Endpoint hint;
  private @Nullable Endpoint lastLeader;
  private int redirects;
  private int leaderless;

  /** The number of connection attempts that have timed out since a request last got a response. */
  private int timeouts;

  /** The number of calls to {@link #next} since a server last responded. */
  private int tries;

  /** Whether any server has ever responded. */
  private boolean reachedBefore;

  LeaderFinder(List<Endpoint> endpoints, Tuning tuning) {
    configured = endpoints;
    known = new ArrayList<>(endpoints);
    this.tuning = tuning;
    backoff = new Backoff(tuning);
  }

  Endpoint next(long now) {
    tries++;
    Endpoint next = hint == null ? inTurn(now) : hint;
    hint = null;
    if (known.remove(next.direct())) {
      known.add(next.direct());
    }
    return next;
  }

  Endpoint inTurn(long now) {
    silentUntil.values().removeIf(until -> until - now <= 0);
    // Each unreachable address costs a timeout, so try those only when no other server leads to a
    // leader.
    boolean includesUnreachable = tries > 3 * configured.size() || leaderless > MAX_LEADERLESS;
    Endpoint next =
        known.stream()
            .filter(
                server ->
                    configured.contains(server)
                        || includesUnreachable
                        || !isUnreachable(server, now))
            .min(Comparator.comparing(silentUntil::containsKey))
            .orElseThrow();
    leaderless = configured.contains(next) ? leaderless : 0;
    return next;
  }

  private boolean isUnreachable(Endpoint server, long now) {
    unreachableUntil.values().removeIf(until -> until - now <= 0);
    return unreachableUntil.containsKey(server);
  }

  /** Records that a connection attempt failed without any response. */
  void unreachable(Endpoint server, long now) {
    if (known.contains(server)) {
      unreachableUntil.put(
          server, now + (configured.contains(server) ? UNREACHABLE_NANOS : UNREACHABLE_HINT_NANOS));
    }
  }

  /** Records that a connection attempt timed out. */
  void timedOut(Endpoint server, long now) {
    timeouts = Math.min(timeouts + 1, MAX_TIMES);
    unreachable(server, now);
  }

  /** Makes a server that has responded to a probe the next one to try. */
  void prefer(Endpoint server) {
    unreachableUntil.remove(server);
    hint = server;
  }

  /** Adds a member that has responded to a probe to the rotation. */
  void add(Endpoint member) {
    unreachableUntil.remove(member);
    remember(member);
  }

  private void remember(Endpoint server) {
    if (!known.contains(server) && known.size() < MAX_KNOWN) {
      known.add(server);
    }
  }

  /** Forgets the addresses that are neither configured nor those of these members. */
  void retain(List<Endpoint> members) {
    known.removeIf(server -> !configured.contains(server) && !members.contains(server));
  }

  /**
   * Orders the servers for the failure of this leader. The member with the lowest id usually
   * succeeds it, so trying that one first saves a connection and its TLS handshake.
   *
   * @param members sorted by id
   */
  void expectSuccessor(Endpoint leader, List<Endpoint> members, long now) {
    lastLeader = leader;
    if (members.containsAll(known)) {
      known.sort(
          Comparator.<Endpoint, Boolean>comparing(leader::equals)
              .thenComparing(server -> suspects.contains(server) || isUnreachable(server, now))
              .thenComparing(members::indexOf));
    }
  }

  /** Records a response from a server that knows no leader. Returns the backoff in nanoseconds. */
  long leaderless() {
    leaderless++;
    return failed();
  }

  /**
   * Records a redirect to the leader. Returns the backoff in nanoseconds.
   *
   * @param relay the server that sent the redirect; null if it cannot relay
   */
  long redirected(Endpoint leader, @Nullable Endpoint relay, long now) {
    if (relay == null || !isUnreachable(leader, now)) {
      return redirected(leader);
    }
    hint = relay.relay();
    return ++redirects <= PROMPT_REDIRECTS ? 0 : failed();
  }

  /**
   * Returns the timeout for the Welcome of the server that was chosen last. It grows while attempts
   * fail: connections are expensive, so quick retries would keep an overloaded leader overloaded.
   */
  long welcomeTimeoutNanos() {
    return Math.min(Math.max(tries, timeouts + 1), MAX_TIMES) * tuning.silenceNanos();
  }

  /**
   * Returns the timeout for the Welcome on a connection. After a failover, all clients start a TLS
   * handshake at once, and each one that gives up adds two more: at a follower, and again here.
   */
  long welcomeTimeoutNanos(Connection on) {
    if (on.isOnStandby()) {
      // Less than for a handshake, because this connection may have died since its last ping.
      return 2 * tuning.silenceNanos();
    }
    Endpoint server = on.endpoint().direct();
    boolean isFailover = lastLeader != null && !lastLeader.equals(server);
    return isFailover && !suspects.contains(server) && on.isHandshaking()
        ? MAX_TIMES * tuning.silenceNanos()
        : welcomeTimeoutNanos();
  }

  /** Records that a server stopped responding. The caller must also call {@link #failed}. */
  void silent(Endpoint server, long now) {
    silentUntil.put(server.direct(), now + tuning.silenceNanos());
    suspects.add(server.direct());
    suspects.retainAll(known);
  }

  /** Records that a server responded, even if it is not the leader. */
  void reached(Endpoint server) {
    suspects.remove(server.direct());
    tries = 0;
    reachedBefore = true;
  }

  /**
   * Returns whether calls should fail immediately, because this is a certificate error and every
   * server has been tried. A client that has connected before keeps retrying, since its certificate
   * files may be in the middle of a rotation.
   */
  boolean shouldFailFast(Failure failure) {
    return failure.kind() == Failure.Kind.UNTRUSTED && !reachedBefore && tries >= known.size();
  }

  /** Records a failed attempt. Returns the backoff in nanoseconds. */
  long failed() {
    return tries > known.size() ? backoff.next() : backoff.next(MAX_ELECTION_PAUSE_NANOS);
  }

  /** Makes a redirect's target the next server to try. Returns the backoff in nanoseconds. */
  long redirected(Endpoint leader) {
    hint = leader;
    remember(leader);
    redirects++;
    return redirects <= PROMPT_REDIRECTS ? 0 : failed();
  }

  /** Records that the leader responded to a request, which resets the backoff. */
  void found() {
    backoff.reset();
    redirects = 0;
    leaderless = 0;
    timeouts = 0;
  }
}
