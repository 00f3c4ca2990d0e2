package io.ratiskv.statemachine.database;

import java.util.function.Consumer;

/** Decides when failed compactions are logged as a warning. Thread-safe. */
final class CompactionWarnings {
  /** The checks between two warnings: five minutes. */
  static final int QUIET_CHECKS = 300;

  /** A shutdown, or a conflict with another compaction, ends fewer attempts in a row. */
  static final int MAX_ATTEMPTS = 3;

  private final Consumer<String> log;
  private int quietChecks;
  private int attempts;

  CompactionWarnings(Consumer<String> log) {
    this.log = log;
  }

  /** Counts one of the checks that happen each second. */
  synchronized void checked() {
    quietChecks = Math.max(0, quietChecks - 1);
  }

  /** Records a compaction that has finished. */
  synchronized void succeeded() {
    attempts = 0;
  }

  /** Records a compaction that ended early, which is a failure only if it keeps happening. */
  synchronized void endedEarly(String reason) {
    attempts = Math.min(attempts + 1, MAX_ATTEMPTS);
    if (attempts == MAX_ATTEMPTS) {
      failed(reason);
    }
  }

  /** Logs a failure, unless one was logged recently. */
  synchronized void failed(String reason) {
    if (quietChecks == 0) {
      quietChecks = QUIET_CHECKS;
      log.accept(
          "a compaction failed, so deleted data keeps its disk space: "
              + reason
              + ". If the disk is full, free disk space or delete keys, and compactions resume"
              + " automatically. Otherwise check the disk and restart the server");
    }
  }
}
