package io.ratiskv.ratis;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.statemachine.EntryMessage;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.core.KvState;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Raft as the service uses it: the log, and what this server has applied of it. Thread-safe. */
public interface Raft {
  /** Returns whether this server believes that it is the leader. */
  boolean isLeader();

  long term();

  /** Null while no leader is known. */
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
   * Submits an entry. Returns once it has its place in the log, or is rejected.
   *
   * @return empty when the entry is applied; else why this server won't apply it as the leader. It
   *     may never complete if the leadership is lost meanwhile
   */
  CompletableFuture<Optional<Refusal.Builder>> submit(EntryMessage entry);

  /** Returns whether {@link #state} may be used for responses and decisions. Does not block. */
  Lifecycle lifecycle();

  /** See {@link KvStateMachine#state}. */
  KvState state();

  /** The term of the last entry applied. The state has at least that entry. */
  long appliedTerm();

  /** See {@link KvStateMachine#appliedNanos}. */
  long appliedNanos();

  /** See {@link KvStateMachine#readAt}. */
  boolean readAt(long index, Consumer<KvState> reader);

  /** The number of voting members. */
  int size();

  /** The members' addresses for clients, by id. */
  SortedMap<String, String> endpoints();

  /** Whether this server is the leader, and a quorum responded within the election timeout. */
  boolean hasQuorum();

  /** The recent network round-trip time from this leader to a quorum; 0 if it is not known. */
  long roundTripNanos();
}
