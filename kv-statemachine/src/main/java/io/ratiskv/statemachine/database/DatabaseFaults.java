package io.ratiskv.statemachine.database;

import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.runtime.Fatal;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Halts the server after an error of its database, so that the other replicas take over.
 * Thread-safe.
 */
final class DatabaseFaults {
  private final Supplier<DatabaseDirectory> directory;
  private final BooleanSupplier isOpen;
  private final Fatal fatal;
  private final AtomicBoolean isCorrupt = new AtomicBoolean();

  /** The thread that writes seals, which reports its own failures. */
  private volatile @Nullable Thread sealing;

  private volatile boolean hasFailed;

  /**
   * Creates the handler.
   *
   * @param isOpen returns false while the database is being opened; its opener reports errors then
   */
  DatabaseFaults(Supplier<DatabaseDirectory> directory, BooleanSupplier isOpen, Fatal fatal) {
    this.directory = directory;
    this.isOpen = isOpen;
    this.fatal = fatal;
  }

  /** Returns whether a seal or a read has failed. No further seal may start then. */
  boolean hasFailed() {
    return hasFailed;
  }

  boolean isCorrupt() {
    return isCorrupt.get();
  }

  /** Handles an error that the database reports, on any thread. */
  void report(StorageException cause) {
    if (cause.isCorruption()) {
      corrupt(cause);
    } else if (isOpen.getAsBoolean() && !Thread.currentThread().equals(sealing)) {
      hasFailed = true;
      fatal.halt(Fatal.Reason.LOG_FAILED, "cannot read the database: " + cause.getMessage(), cause);
    }
  }

  /** Halts the server, and prevents it from starting with this database again. */
  private void corrupt(StorageException cause) {
    if (!isOpen.getAsBoolean() || isCorrupt.getAndSet(true)) {
      return;
    }
    try {
      directory.get().markCorrupt(cause);
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
    fatal.halt(
        Fatal.Reason.APPLY_FAILED,
        "the database is corrupt, and this server must rejoin the cluster: " + cause.getMessage(),
        cause);
  }

  /**
   * Records that the calling thread writes seals, and passes their errors to {@link #sealFailed}.
   */
  void sealStarted() {
    sealing = Thread.currentThread();
  }

  /**
   * Halts the server after a failed seal.
   *
   * @param beforeHalt runs once {@link #hasFailed} is true
   */
  void sealFailed(Throwable cause, Runnable beforeHalt) {
    hasFailed = true;
    beforeHalt.run();
    // The log still has every entry, so a restart recovers once the disk works again.
    fatal.halt(Fatal.Reason.LOG_FAILED, "cannot write the database: " + cause.getMessage(), cause);
  }
}
