package io.ratiskv.statemachine;

import io.ratiskv.statemachine.core.KvState;
import java.util.SortedMap;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Lets a follower with the disk engine read the keys of many small entries at once. Entry by entry,
 * it would wait for the disk as long as the leader did, and would hardly catch up.
 *
 * <p>Used only by the applying thread, with the apply lock held.
 */
final class ReadAhead {
  /** About two hundred small puts. Stale reads wait while their keys are read. */
  private static final int MAX_BYTES = 32 << 10;

  private final LogListener log;

  /** The index of the last entry whose keys were read ahead. */
  private long coveredIndex = -1;

  ReadAhead(LogListener log) {
    this.log = log;
  }

  /** Reads the keys of an entry and of those that follow it, unless that has been done. */
  void before(long index, KvState state) {
    if (index > coveredIndex && state.isOnDisk()) {
      SortedMap<Long, ByteString> entries = log.unapplied(MAX_BYTES);
      if (entries.size() > 1) {
        state.prefetch(entries.values());
        coveredIndex = entries.lastKey();
      }
    }
  }
}
