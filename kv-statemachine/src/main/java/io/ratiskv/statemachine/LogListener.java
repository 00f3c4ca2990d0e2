package io.ratiskv.statemachine;

import java.util.Collections;
import java.util.SortedMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Follows the entries of a Raft log on their way to a {@link KvStateMachine}. The methods must be
 * thread-safe and quick. Only {@link #unapplied} is called with the apply lock held.
 */
public interface LogListener {
  /** Returns the object to which Ratis reports its changes of the log, such as truncations. */
  default StateMachine.DataApi data() {
    return StateMachine.DataApi.DEFAULT;
  }

  /** Reports an entry that this server has not submitted itself. */
  default void received(LogEntryProto entry) {}

  /**
   * Returns the data of the oldest {@linkplain #received received} entries that are not applied, by
   * index. They may be uncommitted, and may never be applied.
   *
   * @param maxBytes the limit on their total size
   */
  default SortedMap<Long, ByteString> unapplied(int maxBytes) {
    return Collections.emptySortedMap();
  }

  /** Reports that the entries up to an index are applied. */
  default void applied(long index) {}

  /**
   * Deletes the segments that end at or before an index, in the background. Unlike the result of
   * {@code takeSnapshot}, the index may be below that of the snapshot that was loaded.
   */
  default void purge(long index) {}

  /** Reports a loaded snapshot. The entries up to its index will never be applied. */
  default void snapshotLoaded(long index) {}
}
