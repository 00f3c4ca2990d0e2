package io.ratiskv.statemachine;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.statemachine.StateMachine;

/**
 * Follows the entries of a Raft log on their way to a {@link KvStateMachine}. The methods are
 * called without the apply lock, and must be thread-safe and quick.
 */
public interface LogListener {
  LogListener NONE = new LogListener() {};

  /** Returns the object to which Ratis reports its changes of the log, such as truncations. */
  default StateMachine.DataApi data() {
    return StateMachine.DataApi.DEFAULT;
  }

  /** Reports an entry that this server has not submitted itself. */
  default void received(LogEntryProto entry) {}

  /** Reports that the entries up to an index are applied. */
  default void applied(long index) {}

  /** Reports a loaded snapshot. The entries up to its index will never be applied. */
  default void snapshotLoaded(long index) {}
}
