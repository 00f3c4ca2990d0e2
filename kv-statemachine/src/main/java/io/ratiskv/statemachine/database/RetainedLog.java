package io.ratiskv.statemachine.database;

import static io.ratiskv.statemachine.snapshot.LogMemory.MAX_ENTRIES;

import io.ratiskv.statemachine.snapshot.BackupHold;
import io.ratiskv.statemachine.snapshot.LogRetention;
import io.ratiskv.statemachine.snapshot.SealedLog;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import java.util.concurrent.locks.Lock;
import java.util.function.LongSupplier;

/** Decides how much of the {@link SealedLog} a disk engine keeps for the other members. */
final class RetainedLog {
  private final long minBytes;
  private final Lock applying;
  private final LongSupplier slowestCommitIndex;

  /** Guarded by {@link #applying}. */
  private SealedLog log = new SealedLog(-1);

  /** Whether a seal or a second has passed since {@link #purgeable} last returned an index. */
  private volatile boolean isPurgeDue;

  /**
   * Starts without a log.
   *
   * @param applying the lock that excludes all use of the state
   * @param slowestCommitIndex returns the lowest commit index of all members
   */
  RetainedLog(SnapshotPolicy policy, Lock applying, LongSupplier slowestCommitIndex) {
    long sealBytes =
        policy.logBytes() == SnapshotPolicy.NEVER ? SealWriter.MAX_TREE_BYTES : policy.logBytes();
    this.minBytes = 2 * Math.min(sealBytes, SealWriter.MAX_TREE_BYTES);
    this.applying = applying;
    this.slowestCommitIndex = slowestCommitIndex;
  }

  /** Starts over for a database that was just opened. No seal may be in progress. */
  void reset(SealedLog start) {
    log = start;
  }

  /** Records a finished seal. The caller must hold the apply lock. */
  void sealed(long index, long logBytes) {
    log.add(index, logBytes);
    isPurgeDue = true;
  }

  /** Makes the next call of {@link #purgeable} decide again. Thread-safe. */
  void recheck() {
    isPurgeDue = true;
  }

  /**
   * Returns the index up to which the log may be purged; -1 if no decision is due. Retains the log
   * for the slowest member, up to a quarter of the data's size. For a follower that was sent a
   * snapshot and still responds, only the disk limits its size. A {@link BackupHold} has its own
   * limit.
   */
  long purgeable(LogRetention retention, SpaceReclaimer reclaimer, LongSupplier dataBytes) {
    if (!isPurgeDue) {
      return -1;
    }
    isPurgeDue = false;
    long needed = Math.min(slowestCommitIndex.getAsLong(), retention.neededIndex());
    long maxBytes = Math.max(minBytes, dataBytes.getAsLong() / 4);
    long catchingUp = retention.neededByResponsive();
    applying.lock();
    try {
      long onDisk = reclaimer.space().maxLogBytes(log.bytes());
      long forAll = log.limit(needed, Math.min(maxBytes, onDisk), MAX_ENTRIES);
      long forMembers = Math.min(forAll, log.limit(catchingUp, onDisk, MAX_ENTRIES));
      long backupBytes = Math.min(BackupHold.MAX_BYTES, onDisk / 2);
      long forBackup = log.limit(retention.backup().neededIndex(), backupBytes, MAX_ENTRIES);
      return log.purge(Math.min(forMembers, forBackup));
    } finally {
      applying.unlock();
    }
  }
}
