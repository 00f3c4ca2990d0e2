package io.ratiskv.ratis.storage;

import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/** A stopped server's state, as the server restores it when it starts. Not thread-safe. */
final class RestoredState {
  private final RaftDirectory raft;
  private final KvState state;
  private long term;
  private long index;

  /** Starts with a snapshot, or with the empty state. */
  RestoredState(RaftDirectory raft, SnapshotReader.@Nullable Loaded snapshot) {
    this.raft = raft;
    state = snapshot == null ? KvState.empty() : snapshot.state();
    term = snapshot == null ? 0 : snapshot.term();
    index = snapshot == null ? -1 : snapshot.index();
  }

  /** Applies the next entry, unless the snapshot has it. */
  void apply(LogEntryProto entry) throws IOException {
    if (entry.getIndex() <= index) {
      return;
    }
    try {
      if (entry.hasStateMachineLogEntry()) {
        byte[] bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
        state.apply(entry.getTerm(), entry.getIndex(), bytes, EntryListener.NONE);
      }
    } catch (StorageException e) {
      throw raft.database().failure(e);
    } catch (RuntimeException e) {
      DataDirectoryException failure =
          new DataDirectoryException(
              raft.log(),
              "entries that can be applied",
              "entry " + entry.getIndex() + ": " + e.getMessage(),
              "a newer Ratis KV may have written it; if not, its data is unusable");
      failure.initCause(e);
      throw failure;
    }
    term = entry.getTerm();
    index = entry.getIndex();
  }

  /** Returns the state after the last entry. */
  SnapshotView view() {
    return state.view(term, index);
  }
}
