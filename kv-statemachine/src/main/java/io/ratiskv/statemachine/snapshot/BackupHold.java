package io.ratiskv.statemachine.snapshot;

import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of the log that a continuous backup has not copied yet. Each engine retains it within
 * its own limits. The hold ends a day after it was last renewed. Thread-safe.
 */
public final class BackupHold {
  private static final Logger LOG = LoggerFactory.getLogger(BackupHold.class);

  /** The most log that an engine retains for a backup, before its newest snapshot. */
  public static final long MAX_BYTES = 256L << 20;

  private static final Duration LIFETIME = Duration.ofDays(1);
  private static final Duration MARK_INTERVAL = Duration.ofHours(1);

  private record Hold(long neededIndex, long untilNanos) {}

  private final LongSupplier nanoTime;
  private volatile Hold hold;

  /** An empty file, whose modification time tells the next start that a backup is running. */
  private volatile @Nullable Path marker;

  /** Guarded by {@code this}. */
  private long nextMarkNanos;

  BackupHold(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.nextMarkNanos = nanoTime.getAsLong();
    this.hold = new Hold(Long.MAX_VALUE, nextMarkNanos);
  }

  /**
   * Holds the whole log if a backup was running before this start. Otherwise a restart of all
   * servers could purge the last entries before the backup has reconnected.
   */
  public void restore(Path groupDirectory) {
    Path file = groupDirectory.resolve("backup-hold");
    marker = file;
    Duration age = Duration.ofMillis(System.currentTimeMillis() - file.toFile().lastModified());
    if (file.toFile().exists() && age.abs().compareTo(LIFETIME) < 0) {
      hold = new Hold(0, nanoTime.getAsLong() + LIFETIME.minus(age.abs()).toNanos());
    }
  }

  /** Holds the log from an index on, replacing the earlier hold. Writes a file once an hour. */
  public synchronized void renew(long neededIndex) {
    long now = nanoTime.getAsLong();
    hold = new Hold(neededIndex, now + LIFETIME.toNanos());
    Path file = marker;
    if (file != null && now - nextMarkNanos >= 0) {
      nextMarkNanos = now + MARK_INTERVAL.toNanos();
      try {
        DurableFiles.write(file, out -> {});
      } catch (IOException e) {
        LOG.warn("cannot write {}, so a restart may interrupt the continuous backup", file, e);
      }
    }
  }

  /** Returns the first index that the backup needs; {@link Long#MAX_VALUE} without a hold. */
  public long neededIndex() {
    Hold now = hold;
    return nanoTime.getAsLong() - now.untilNanos() < 0 ? now.neededIndex() : Long.MAX_VALUE;
  }
}
