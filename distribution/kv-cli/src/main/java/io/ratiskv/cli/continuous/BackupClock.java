package io.ratiskv.cli.continuous;

import java.time.Duration;
import java.time.Instant;

/** The clocks of a running backup. Thread-safe. */
interface BackupClock {
  BackupClock SYSTEM =
      new BackupClock() {
        @Override
        public long nanos() {
          return System.nanoTime();
        }

        @Override
        public Instant now() {
          return Instant.now();
        }
      };

  /** Returns a monotonic time, like {@link System#nanoTime}. */
  long nanos();

  /** Returns the wall-clock time. */
  Instant now();

  default Duration since(long startNanos) {
    return Duration.ofNanos(nanos() - startNanos);
  }

  default boolean hasPassed(Duration duration, long startNanos) {
    return since(startNanos).compareTo(duration) >= 0;
  }
}
