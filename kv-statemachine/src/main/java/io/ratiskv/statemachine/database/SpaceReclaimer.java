package io.ratiskv.statemachine.database;

import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.disk.DiskState;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the disk space of data that a database no longer needs. RocksDB compacts only as it is
 * written to, so data that has shrunk needs three more steps: a seal, the release of the previous
 * base, and a compaction. This class also bounds what readers keep, and starts no compaction that
 * could fill the disk: while those of the database might, it runs partial ones that fit. If a
 * compaction runs out of space nevertheless, it makes the database accept further ones.
 *
 * <p>While the disk is nearly full, it compacts as soon as the data has shrunk by a hundredth and
 * by at least 1 MiB, and seals early to shorten the log. {@link DiskSpace} has the other
 * thresholds. Thread-safe.
 */
final class SpaceReclaimer {
  private static final Logger LOG = LoggerFactory.getLogger(SpaceReclaimer.class);

  /** The checks from a shrinkage to its seal, and from there to the compaction; for watches. */
  static final int CHECKS_PER_STEP = 3;

  /** The loss of free space between two early seals, which let the log be purged. */
  private static final long EARLY_SEAL_BYTES = 2 << 20;

  private final Database database;
  private final DiskState state;
  private final Lock applying;
  private final Supplier<DiskSpace> measure;
  private final Executor compactions;
  private final long sealBytes;
  private final CompactionWarnings warnings = new CompactionWarnings(LOG::warn);

  private volatile DiskSpace space;
  private volatile boolean isSealWanted;

  /** The most data that the files may still hold. Guarded by this, as are all fields below. */
  private long peakBytes;

  /** The consecutive checks that found a compaction worthwhile. */
  private int dueChecks;

  /** The checks during the last compaction, less those since. It runs half the time at most. */
  private int busyChecks;

  /** The most free space since the last seal. */
  private long peakFreeBytes;

  /** Whether a compaction has failed since the disk became nearly full. */
  private boolean hasFailed;

  private boolean isResuming;
  private boolean isCompacting;
  private boolean isCompactingParts;
  private boolean isAutomatic;
  private boolean wasLow;
  private boolean hasSealed;
  private boolean hasWarned;

  /**
   * Creates an instance for an open database.
   *
   * @param applying the lock that excludes all use of the state
   * @param compactions runs one task at a time, which may take hours
   * @param sealBytes about the most that a seal writes
   */
  SpaceReclaimer(
      DatabaseDirectory.Opened opened,
      Lock applying,
      Supplier<DiskSpace> measure,
      Executor compactions,
      long sealBytes) {
    this.database = opened.database();
    this.state = opened.state();
    this.applying = applying;
    this.measure = measure;
    this.compactions = compactions;
    this.sealBytes = sealBytes;
    this.space = measure.get();
    // A restart loses the peak. Files of up to twice the data can also be normal.
    long data = state.kept().latestBytes();
    this.peakBytes = space.database() > 2 * data ? space.database() : data;
  }

  /** Returns the last measurement. Never blocks. */
  DiskSpace space() {
    return space;
  }

  /** Returns whether deletions, or the log on a nearly full disk, wait for a seal. Never blocks. */
  boolean isSealWanted() {
    return isSealWanted;
  }

  /** Records that a seal has begun. Never blocks. */
  void sealBegun() {
    isSealWanted = false;
  }

  /** Records a finished seal. The caller must not hold the apply lock. */
  synchronized void sealed() {
    hasSealed = true;
    peakFreeBytes = space.settled().free();
    peakBytes = Math.max(peakBytes, state.kept().latestBytes());
    limitPinned();
  }

  private DiskState.Kept limitPinned() {
    state.limitPinned(space.maxPinnedBytes(state.kept().largestBytes()));
    return state.kept();
  }

  /**
   * Takes the next step, if one is due. Call it once per second, without the apply lock.
   *
   * @throws StorageException if the database is closed
   */
  void check() {
    // Outside the lock, which a seal needs.
    space = measure.get();
    Optional<String> failure = database.pollCompactionFailure();
    warnings.checked();
    failure.ifPresent(warnings::failed);
    step(space, failure.isPresent());
  }

  private synchronized void step(DiskSpace now, boolean hasNewFailure) {
    DiskSpace settled = now.settled();
    boolean fitsAutomatic = settled.canCompact(settled.database() + sealBytes);
    // Once resumed, the database would repeat the compaction that has filled the disk.
    hasFailed = (hasFailed || hasNewFailure) && now.isLow();
    if (isAutomatic != (fitsAutomatic && !hasFailed)) {
      isAutomatic = !isAutomatic;
      database.setAutomaticCompaction(isAutomatic);
    }
    if (hasNewFailure && !isResuming) {
      isResuming = true;
      compactions.execute(this::resume);
    }
    if (now.isLow() && !wasLow) {
      peakBytes = Math.max(peakBytes, settled.database());
    }
    wasLow = now.isLow();
    busyChecks = isCompacting ? busyChecks + 1 : Math.max(0, busyChecks - 1);

    DiskState.Kept kept = limitPinned();
    long live = state.loaded().state().dataBytes();
    long worthwhile =
        now.isLow() ? Math.max(1 << 20, peakBytes / 100) : Math.max(8 << 20, peakBytes / 10);
    long needed = Math.max(Math.min(live, kept.latestBytes()), kept.largestOldBytes());
    // Without automatic compactions, overwritten data needs this one too.
    boolean isOverdue = !fitsAutomatic && hasSealed && now.canCompact(keptBytes(now, kept));
    dueChecks = isOverdue || peakBytes - needed >= worthwhile ? dueChecks + 1 : 0;
    peakFreeBytes = Math.max(peakFreeBytes, settled.free());
    boolean isFilling = peakFreeBytes - settled.free() >= EARLY_SEAL_BYTES;
    isSealWanted =
        (dueChecks >= CHECKS_PER_STEP && kept.latestBytes() - live >= worthwhile / 2)
            || (isFilling && now.needsEarlySeal(state.unsealedBytes()));

    if (dueChecks >= 2 * CHECKS_PER_STEP && !isCompacting && busyChecks == 0) {
      releasePrevious();
      kept = limitPinned();
      if (isOverdue || peakBytes - kept.largestBytes() >= worthwhile / 2) {
        compactIfItFits(now, kept);
      }
    }
    if (needsPartialCompactions() && !isCompactingParts) {
      isCompactingParts = true;
      compactions.execute(this::compactParts);
    }
  }

  private void resume() {
    try {
      database.resumeCompactions(measure.get().maxPartialCompactionBytes());
    } catch (StorageException e) {
      LOG.debug("cannot resume compactions; the next rejected compaction retries", e);
    } finally {
      synchronized (this) {
        isResuming = false;
      }
    }
  }

  private synchronized boolean needsPartialCompactions() {
    return !isAutomatic && !isCompacting;
  }

  private void compactParts() {
    try {
      while (needsPartialCompactions()
          && database.compactPart(measure.get().maxPartialCompactionBytes())) {
        warnings.succeeded();
      }
    } catch (StorageException e) {
      LOG.debug("a partial compaction ended early; the next check retries", e);
      warnings.endedEarly(String.valueOf(e.getMessage()));
    } finally {
      synchronized (this) {
        isCompactingParts = false;
      }
    }
  }

  private static long keptBytes(DiskSpace now, DiskState.Kept kept) {
    return Math.min(now.database(), kept.latestBytes() + kept.pinnedBytes());
  }

  private void releasePrevious() {
    applying.lock();
    try {
      state.releasePrevious();
    } finally {
      applying.unlock();
    }
  }

  private void compactIfItFits(DiskSpace now, DiskState.Kept kept) {
    long keptBytes = keptBytes(now, kept);
    if (now.canCompact(keptBytes)) {
      long oldPeak = peakBytes;
      peakBytes = kept.largestBytes();
      dueChecks = 0;
      hasSealed = false;
      hasWarned = false;
      isCompacting = true;
      compactions.execute(() -> compact(now.database(), oldPeak));
    } else if (!hasWarned) {
      hasWarned = true;
      LOG.warn(
          "cannot reclaim disk space: a compaction may write {} MiB, but only {} MiB are free. Free"
              + " disk space or delete more keys",
          Math.min(keptBytes, DiskSpace.COMPACTION_BYTES) >> 20,
          now.free() >> 20);
    }
  }

  private void compact(long bytesBefore, long oldPeak) {
    try {
      database.compact();
      warnings.succeeded();
      LOG.info(
          "compacted the database from {} MiB to {} MiB",
          bytesBefore >> 20,
          measure.get().database() >> 20);
    } catch (StorageException e) {
      // The database itself reports a failure that the server cannot survive.
      LOG.info("a compaction ended early: {}", e.getMessage());
      warnings.endedEarly(String.valueOf(e.getMessage()));
      synchronized (this) {
        peakBytes = Math.max(peakBytes, oldPeak);
      }
    } finally {
      synchronized (this) {
        isCompacting = false;
      }
    }
  }
}
