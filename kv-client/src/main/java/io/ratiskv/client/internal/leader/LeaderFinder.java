package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.net.Endpoint;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next server to try, and the backoff before the attempt. Follows redirects; without
 * one, picks the least recently tried server. A server that has recently failed to respond is
 * suspect: it is tried last, and as the leader it is reached through a relay. Guarded by the
 * engine's lock.
 */
final class LeaderFinder {
  /** The maximum number of known endpoints, including the configured ones. */
  static final int MAX_KNOWN = 64;

  /** The number of redirects that are followed without backoff. More suggest a redirect loop. */
  private static final int PROMPT_REDIRECTS = 2;

  /**
   * The maximum backoff while any server responds. An election is then in progress, which finishes
   * sooner than the backoff for unreachable servers.
   */
  private static final long MAX_ELECTION_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Longer than followers take to replace a leader whose process has exited. */
  private static final long ELECTION_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long SUSPECT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The longer period for a discovered address, which may never be reachable from this client. */
  private static final long SUSPECT_DISCOVERED_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final List<Endpoint> configured;

  /** The known servers, from least to most recently tried. */
  private final List<Endpoint> known;

  /** The known servers that have not responded since they failed, and the end of the suspicion. */
  private final Map<Endpoint, Long> suspectUntil = new HashMap<>();

  private final Backoff backoff;
  private @Nullable Endpoint hint;
  private @Nullable Endpoint lostLeader;

  /** Until then, followers may name the lost leader only because they have not replaced it yet. */
  private long electionEndNanos;

  private int redirects;

  /** The number of connection attempts that have timed out since a request last got a response. */
  private int timeouts;

  /** The number of calls to {@link #next} since a server last responded. */
  private int tries;

  /** Whether any server has ever responded. */
  private boolean reachedBefore;

  LeaderFinder(List<Endpoint> endpoints, Tuning tuning) {
    configured = endpoints;
    known = new ArrayList<>(endpoints);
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

  private Endpoint inTurn(long now) {
    // A discovered suspect would cost a timeout, so only probes try it.
    return known.stream()
        .filter(server -> !isSuspect(server, now))
        .findFirst()
        .or(() -> known.stream().filter(configured::contains).findFirst())
        .orElseThrow();
  }

  private boolean isSuspect(Endpoint server, long now) {
    return suspectUntil.getOrDefault(server, now) - now > 0;
  }

  /** Records that a server has failed to respond. A relay is not blamed for its leader. */
  void suspect(Endpoint server, long now) {
    if (known.contains(server)) {
      long nanos = configured.contains(server) ? SUSPECT_NANOS : SUSPECT_DISCOVERED_NANOS;
      suspectUntil.put(server, now + nanos);
    }
  }

  /** Records that a connection attempt timed out. */
  void timedOut(Endpoint server, long now) {
    timeouts = Math.min(timeouts + 1, Tuning.MAX_EXTENSIONS);
    suspect(server, now);
  }

  int timeouts() {
    return timeouts;
  }

  /** Makes a server the next one to try. */
  void prefer(Endpoint server) {
    hint = server;
    remember(server.direct());
  }

  /** Adds a member that has responded to a probe to the rotation. */
  void add(Endpoint member) {
    suspectUntil.remove(member);
    remember(member);
  }

  /** Returns the members and the targets of redirects that are not configured endpoints. */
  Stream<Endpoint> discovered(List<Endpoint> members) {
    return Stream.concat(members.stream(), known.stream())
        .filter(each -> !configured.contains(each));
  }

  private void remember(Endpoint server) {
    if (!known.contains(server) && known.size() < MAX_KNOWN) {
      known.add(server);
    }
  }

  /** Forgets the addresses that are neither configured nor those of these members. */
  void retain(List<Endpoint> members) {
    known.removeIf(server -> !configured.contains(server) && !members.contains(server));
    suspectUntil.keySet().retainAll(known);
  }

  /**
   * Orders the servers for the failure of this leader. The member with the lowest id usually
   * succeeds it, so trying that one first saves a connection and its TLS handshake.
   *
   * @param members sorted by id
   */
  void expectSuccessor(Endpoint leader, List<Endpoint> members) {
    if (members.containsAll(known)) {
      known.sort(
          Comparator.<Endpoint, Boolean>comparing(leader::equals)
              .thenComparing(suspectUntil::containsKey)
              .thenComparingInt(members::indexOf));
    }
  }

  /** Records the loss of the leader. No relay is asked to reach it while an election may run. */
  void lost(Endpoint leader, long now) {
    lostLeader = leader;
    electionEndNanos = now + ELECTION_NANOS;
  }

  /** Allows a relay to the lost leader at once, because an election would have been announced. */
  void expectNoElection() {
    electionEndNanos -= ELECTION_NANOS;
  }

  /** Returns whether a leader was lost, and this is another server that has not failed. */
  boolean maySucceedLeader(Endpoint server) {
    return lostLeader != null
        && !lostLeader.direct().equals(server.direct())
        && !suspectUntil.containsKey(server.direct());
  }

  /**
   * Records a redirect to the leader. Returns the backoff in nanoseconds.
   *
   * @param relay the server that sent the redirect; null if it cannot relay
   */
  long redirected(Endpoint leader, @Nullable Endpoint relay, long now) {
    boolean mayBeDead = leader.equals(lostLeader) && electionEndNanos - now > 0;
    prefer(relay != null && isSuspect(leader, now) && !mayBeDead ? relay.relay() : leader);
    return ++redirects <= PROMPT_REDIRECTS ? 0 : failed();
  }

  /** Records that a server responded, even if it is not the leader. */
  void reached(Endpoint server) {
    suspectUntil.remove(server.direct());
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

  /** Records that the leader responded to a request, which resets the backoff. */
  void found() {
    backoff.reset();
    redirects = 0;
    timeouts = 0;
  }
}
