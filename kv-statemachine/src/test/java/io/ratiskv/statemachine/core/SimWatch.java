package io.ratiskv.statemachine.core;

import static java.util.stream.Collectors.toMap;

import io.ratiskv.protocol.v1.ExpireSession;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks for a leader when each session was last used, by a clock that may be fast, slow, stopped
 * or jumping.
 */
final class SimWatch {
  private static final int[] RATES = {0, 1, 1, 2, 6, 20};

  private final SimRun run;
  private final SimReplica replica;
  private final int rate;

  /** Whether an open stream keeps a session from expiring, as it should. */
  private final boolean seesStreams;

  private final Map<Long, LastUse> lastUses = new HashMap<>();
  private long leaps;

  private record LastUse(long lastIndex, long millis) {}

  /** Reports whether a session's client has an open stream. */
  interface Streams {
    boolean isOpen(long session);
  }

  SimWatch(SimRun run, SimReplica replica) {
    this.run = run;
    this.replica = replica;
    this.rate = RATES[run.below(RATES.length)];
    this.seesStreams = run.oneIn(2);
  }

  /** Returns the sessions to expire, each with the index of the last entry that used it. */
  List<ExpireSession> look(Streams streams) {
    leaps += run.oneIn(20) ? 3_600_000 : 0;
    long now = run.millis() * rate + leaps;
    KvState state = replica.state();
    Map<Long, Long> sessions =
        state.openSessions().stream().collect(toMap(Session::id, Session::lastIndex));
    lastUses.keySet().retainAll(sessions.keySet());
    List<ExpireSession> expired = new ArrayList<>();
    sessions.forEach((session, lastIndex) -> {
      LastUse last = lastUses.get(session);
      if (last == null
          || last.lastIndex() < lastIndex
          || (seesStreams && streams.isOpen(session))) {
        lastUses.put(session, new LastUse(lastIndex, now));
      } else if (now - last.millis() > state.parameters().sessionTtlMillis()) {
        expired.add(
            ExpireSession.newBuilder().setSession(session).setLastIndex(last.lastIndex()).build());
      }
    });
    return expired;
  }
}
