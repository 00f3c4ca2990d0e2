package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.net.Endpoint;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the server to try next, and the pause before. Follows what servers say about the leader;
 * if they say nothing, tries the server that was tried the longest ago. If the leader cannot be
 * reached, asks the server that named it to relay. Guarded by the engine's lock.
 */
public final class LeaderFinder {
  /** Most endpoints that are remembered, including those that the user named. */
  static final int MAX_KNOWN = 64;

  /** Redirects that are followed at once. After more, two servers may be naming each other. */
  private static final int PROMPT_REDIRECTS = 2;

  /**
   * The longest pause while some server answers. An election is under way then, which is over
   * sooner than the pause for unreachable servers.
   */
  private static final long MAX_ELECTION_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The first attempts wait once, twice and three times as long for a server's first words. */
  public static final int MAX_TIMES = 3;

  /** How long a failed connection attempt makes the client prefer a relay to that server. */
  private static final long UNREACHABLE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The same for an address that only a server named: it may never be reachable from here. */
  private static final long UNREACHABLE_HINT_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** After so many responses without a leader, some seconds, these servers may be a minority. */
  private static final int MAX_LEADERLESS = 60;

  private final List<Endpoint> configured;

  /** Known servers to which no connection could be made, and until when that counts. */
  private final Map<Endpoint, Long> unreachableUntil = new HashMap<>();

  /** The one that was tried last is the last. */
  private final List<Endpoint> known;

  /**
   * Servers that fell silent, and until when their turn is left out. The others elect a leader
   * meanwhile, and would name a silent server only if they still heard from it.
   */
  private final Map<Endpoint, Long> silentUntil = new HashMap<>();

  private final Tuning tuning;
  private final Backoff backoff;
  private @Nullable Endpoint hint;
  private int redirects;
  private int leaderless;

  /** Connection attempts that have timed out since a request was last answered. */
  private int timeouts;

  /** Calls of {@link #next} since a server last answered. */
  private int tries;

  /** Some server has answered before. */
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
    // Each unreachable address costs a timeout, so those come last: when nothing else has
    // responded.
    boolean isDesperate = tries > 3 * configured.size() || leaderless > MAX_LEADERLESS;
    Endpoint next =
        known.stream()
            .filter(
                server -> configured.contains(server) || isDesperate || !isUnreachable(server, now))
            .min(Comparator.comparing(silentUntil::containsKey))
            .orElseThrow();
    leaderless = configured.contains(next) ? leaderless : 0;
    return next;
  }

  private boolean isUnreachable(Endpoint server, long now) {
    unreachableUntil.values().removeIf(until -> until - now <= 0);
    return unreachableUntil.containsKey(server);
  }

  /** A connection attempt has ended without any response. */
  void unreachable(Endpoint server, long now) {
    if (known.contains(server)) {
      unreachableUntil.put(
          server, now + (configured.contains(server) ? UNREACHABLE_NANOS : UNREACHABLE_HINT_NANOS));
    }
  }

  /** A connection attempt has timed out. */
  void timedOut(Endpoint server, long now) {
    timeouts = Math.min(timeouts + 1, MAX_TIMES);
    unreachable(server, now);
  }

  /** This server has responded to a probe, so it is tried next. */
  void prefer(Endpoint server) {
    unreachableUntil.remove(server);
    hint = server;
  }

  /** A member has responded to a probe, so it gets its turn. */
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

  /** A server that knows no leader has responded. Returns the pause in nanoseconds. */
  long leaderless() {
    leaderless++;
    return failed();
  }

  /**
   * A server has named the leader. Returns the pause in nanoseconds.
   *
   * @param relay that server, if it may be asked to relay
   */
  long redirected(Endpoint leader, @Nullable Endpoint relay, long now) {
    if (relay == null || !isUnreachable(leader, now)) {
      return redirected(leader);
    }
    hint = relay.relay();
    return ++redirects <= PROMPT_REDIRECTS ? 0 : failed();
  }

  /**
   * How long to wait for the welcome of the server that was chosen last. Grows while attempts fail:
   * connections are expensive, so quick retries would keep an overloaded leader overloaded.
   */
  long firstAnswerNanos() {
    return Math.min(Math.max(tries, timeouts + 1), MAX_TIMES) * tuning.silenceNanos();
  }

  /** The server said nothing for too long. It has {@link #failed} as well. */
  void silent(Endpoint server, long now) {
    silentUntil.put(server.direct(), now + tuning.silenceNanos());
  }

  /** A server answered, even if it isn't the leader. */
  void reached() {
    tries = 0;
    reachedBefore = true;
  }

  /**
   * Whether calls should fail at once, because this failure was about certificates and each server
   * was tried. A client that could connect before goes on trying: its files may be half replaced.
   */
  boolean isHopeless(Failure failure) {
    return failure.kind() == Failure.Kind.UNTRUSTED && !reachedBefore && tries >= known.size();
  }

  /** The server failed, or knows no leader. Returns the pause in nanoseconds. */
  long failed() {
    return tries > known.size() ? backoff.next() : backoff.next(MAX_ELECTION_PAUSE_NANOS);
  }

  /** A server named the leader. Returns the pause in nanoseconds. */
  long redirected(Endpoint leader) {
    hint = leader;
    remember(leader);
    redirects++;
    return redirects <= PROMPT_REDIRECTS ? 0 : failed();
  }

  /** A request was answered: this is the leader. */
  void found() {
    backoff.reset();
    redirects = 0;
    leaderless = 0;
    timeouts = 0;
  }
}
