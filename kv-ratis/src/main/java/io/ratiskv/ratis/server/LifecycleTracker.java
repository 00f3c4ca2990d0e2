package io.ratiskv.ratis.server;

import io.ratiskv.ratis.Lifecycle;
import io.ratiskv.ratis.server.settings.Timeouts;
import io.ratiskv.statemachine.KvStateMachine;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/** Derives a server's {@link Lifecycle} from Ratis and the state machine. Thread-safe. */
final class LifecycleTracker {
  private final RatisRaft raft;
  private final RaftServer.Division division;
  private final ReplayProgress replay;

  /** Creates the tracker. The server must have just started. */
  LifecycleTracker(RatisRaft raft) {
    this.raft = raft;
    this.division = raft.division;
    this.replay =
        new ReplayProgress(raft.lastIndex(), Timeouts.of(division).request(), System.nanoTime());
  }

  Lifecycle now() {
    KvStateMachine machine = raft.machine();
    if (machine.applied().isLoading()) {
      return Lifecycle.LOADING;
    }
    if (machine.applied().isEmpty()) {
      return Lifecycle.EMPTY;
    }
    return isReplaying(machine) ? Lifecycle.REPLAYING : Lifecycle.SERVING;
  }

  private boolean isReplaying(KvStateMachine machine) {
    TermIndex applied = machine.getLastAppliedTermIndex();
    if (raft.isLeader()) {
      // A leader appends an entry at the start of its term. Once that entry is applied, so are all
      // earlier ones.
      return applied.getTerm() != raft.term();
    }
    // Even a suspended replay must not present a cluster that has data as an empty one.
    boolean hasOnlyLog = machine.state().version() == 0 && applied.getIndex() < raft.lastIndex();
    return hasOnlyLog
        || (!replay.isDone() && replay.isRunning(position(applied.getIndex()), System.nanoTime()));
  }

  private ReplayProgress.Position position(long applied) {
    return new ReplayProgress.Position(
        applied,
        division.getRaftLog().getLastCommittedIndex(),
        raft.lastIndex(),
        division.getRaftConf().getLogEntryIndex(),
        raft.isMember(),
        division.getInfo().getLeaderId() != null);
  }
}
