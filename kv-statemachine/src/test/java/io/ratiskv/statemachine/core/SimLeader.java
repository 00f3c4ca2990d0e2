package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.ExpireSession;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.statemachine.core.SimCoverage.Event;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One server's leadership: the requests that wait for an entry, and the entries that it appended.
 */
final class SimLeader {
  private static final int MAX_WAITING = 40;

  private final SimRun run;
  private final SimReplica replica;
  private final int incarnation;
  private final long term;
  private final SimNetwork network;
  private final SimLog log;

  /** The last log index at the election. The leader is ready once it has applied that entry. */
  private final long firstIndex;

  private final List<SimMessage> waiting = new ArrayList<>();
  private final SimWatch watch;

  /** Whether this leader has stopped replying to the requests in the entries that it appended. */
  private boolean givenUp;

  private boolean deposed;

  /** The leader's clock, started once it has applied an entry of its own term. */
  private @Nullable SimClock clock;

  SimLeader(SimRun run, SimReplica replica, long term, SimNetwork network, SimLog log) {
    this.run = run;
    this.replica = replica;
    this.incarnation = replica.incarnation();
    this.term = term;
    this.network = network;
    this.log = log;
    this.firstIndex = log.last();
    this.watch = new SimWatch(run, replica);
  }

  long term() {
    return term;
  }

  SimReplica replica() {
    return replica;
  }

  boolean isBusy() {
    return !waiting.isEmpty();
  }

  /**
   * Queues a request for the next entry, or rejects it if the leader is not ready or is overloaded.
   */
  void receive(SimMessage request) {
    if (replica.applied() < firstIndex && !run.isHealed() && run.oneIn(2)) {
      run.count(Event.LEADER_NOT_READY);
      network.send(request.refused(Code.UNAVAILABLE));
    } else if (waiting.size() >= MAX_WAITING) {
      network.send(request.refused(Code.OVERLOADED));
    } else {
      waiting.add(run.oneIn(10) ? denying(request) : request);
    }
  }

  /**
   * Denies the first operation of a batch, as this leader's access rules might. Another leader may
   * decide differently.
   */
  private SimMessage denying(SimMessage request) {
    return request.command().hasBatch()
        ? SimMessage.request(
            request.client(), request.server(), Entries.denying(request.command(), 0))
        : request;
  }

  /** Appends an entry with some of the waiting requests, or a barrier. */
  void appendEntry() {
    int most = run.isHealed() ? waiting.size() : run.below(waiting.size() + 1);
    if (most == 0 && !run.oneIn(8)) {
      return;
    }
    List<SimMessage> taken = waiting.subList(0, most);
    log.append(this, replica.digest(), List.copyOf(taken));
    taken.clear();
  }

  /**
   * Writes a clock reading into an entry; sometimes a stale one from this server's earlier term as
   * leader.
   */
  void stamp(LogEntry.Builder entry) {
    SimClock earlier = replica.clock();
    if (clock == null && replica.applied() > firstIndex) {
      clock = new SimClock(run, term, replica.clusterMillis());
    }
    if (earlier != null && run.oneIn(8)) {
      run.count(Event.TIME_OF_AN_EARLIER_TERM);
      earlier.stamp(entry);
    } else if (clock != null) {
      clock.stamp(entry);
    } else {
      entry.setTerm(-1);
    }
  }

  /** Proposes to expire the sessions that were idle for longer than their TTL. */
  void watch(SimWatch.Streams streams) {
    for (ExpireSession expire : watch.look(streams)) {
      waiting.add(own(Entries.expire(expire.getSession(), expire.getLastIndex())));
    }
  }

  void setSessionTtl(long millis) {
    waiting.add(own(Entries.setSessionTtl(millis)));
  }

  private SimMessage own(io.ratiskv.protocol.v1.Command command) {
    return SimMessage.request(SimMessage.NOBODY, replica.id(), command);
  }

  /** Sends the replies to an entry that this server appended as leader and has now applied. */
  void applied(SimEntry entry, List<Reply> replies) {
    if (givenUp || replica.incarnation() != incarnation) {
      return;
    }
    if (deposed) {
      run.count(Event.OLD_LEADER_ANSWERS);
    }
    for (int i = 0; i < replies.size(); i++) {
      network.send(entry.requests.get(i).replied(replies.get(i)));
    }
  }

  /**
   * Steps down and rejects the queued requests. For the entries that it already appended, this
   * server either still replies once they are committed, or immediately reports an unknown outcome.
   */
  void depose(List<SimEntry> lost) {
    deposed = true;
    replica.keep(clock);
    if (replica.incarnation() != incarnation || !replica.isUp()) {
      return;
    }
    waiting.forEach(request -> network.send(request.refused(Code.NOT_LEADER)));
    lost.forEach(this::refuse);
    if (run.oneIn(2)) {
      givenUp = true;
      for (long i = replica.applied() + 1; i <= log.last(); i++) {
        refuse(log.entry(i));
      }
    }
  }

  private void refuse(SimEntry entry) {
    if (entry.origin != null && entry.origin.term == term) {
      run.count(Event.OLD_LEADER_GIVES_UP);
      entry.requests.forEach(request -> network.send(request.refused(Code.NOT_LEADER)));
    }
  }
}
