package io.ratiskv.ratis;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.statemachine.AppliedState;
import io.ratiskv.statemachine.EntryMessage;
import io.ratiskv.statemachine.core.KvState;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The service's view of Raft: the log, and the state that this server has applied. Thread-safe. */
public interface Raft {
  /** Returns whether this server believes that it is the leader. */
  boolean isLeader();

  long term();

  /** Returns the current leader, or null while none is known. */
  @Nullable Leader leader();

  /** Returns the rejection that a follower sends. It names the leader, if one is known. */
  default Refusal.Builder notLeader() {
    Leader leader = leader();
    Refusal.Builder refusal = Refusal.newBuilder().setCode(Code.NOT_LEADER);
    return leader == null
        ? refusal.setMessage("no leader is currently known")
        : refusal.setMessage(leader.getServer() + " is the leader").setLeader(leader);
  }

  /**
   * Submits an entry. Returns once the entry has its position in the log, or is rejected.
   *
   * @return a future that is empty once the entry is applied, or else holds the reason why this
   *     server will not apply it as the leader. It may never complete if leadership is lost
   */
  CompletableFuture<Optional<Refusal.Builder>> submit(EntryMessage entry);

  /** Returns whether {@link #state} may be used for responses and decisions. Does not block. */
  Lifecycle lifecycle();

  /** Returns the applied state; see {@link AppliedState#state}. */
  KvState state();

  /** Returns the term of the last applied entry. The state includes at least that entry. */
  long appliedTerm();

  /** Returns when the state last advanced; see {@link AppliedState#appliedNanos}. */
  long appliedNanos();

  /** Reads the state if this log index is applied; see {@link AppliedState#readAt}. */
  boolean readAt(long index, Consumer<KvState> reader);

  /**
   * Reads the state now or when this log index is applied, or else returns false; see {@link
   * AppliedState#readOnceApplied}.
   */
  default boolean readOnceApplied(long index, Consumer<KvState> reader) {
    return readAt(index, reader);
  }

  /** Runs a task unless an entry is being applied; see {@link AppliedState#tryBetweenEntries}. */
  boolean tryBetweenEntries(Runnable task);

  /** Returns the number of voting members. */
  int size();

  /** Returns the members' client addresses, by id. */
  SortedMap<String, String> endpoints();

  /**
   * Returns whether this server is the leader, and a quorum of members with all committed entries
   * responded within the election timeout.
   */
  boolean hasQuorum();

  /** Returns the recent network round-trip time from this leader to a quorum, or 0 if unknown. */
  long roundTripNanos();

  /**
   * Returns the minimum time between two log entries that are not full, normally 0. Fewer, larger
   * entries let the log cover more time for a follower that installs a snapshot.
   */
  default long minEntryGapNanos() {
    return 0;
  }
}
