package io.ratiskv.statemachine.database;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.core.disk.DiskState;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import io.ratiskv.statemachine.snapshot.SnapshotCounter;
import io.ratiskv.statemachine.snapshot.SnapshotCounts;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the seals of a disk engine on a dedicated thread, one at a time. Only the applying thread
 * may begin one.
 */
final class SealWriter {
  private static final Logger LOG = LoggerFactory.getLogger(SealWriter.class);

  /** The heap usage of the unsealed changes at which a seal is due. */
  static final long MAX_TREE_BYTES = MemoryShare.UNSEALED_CHANGES.bytes();

  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(DaemonThreads.named("kv-snapshot"));

  private final SnapshotCounter counter = new SnapshotCounter();
  private final AtomicLong waitNanos = new AtomicLong();
  private final CurrentDatabase database;
  private final RetainedLog log;
  private final Lock applying;

  /** The last seal; never completed exceptionally. */
  private volatile CompletableFuture<?> writing = CompletableFuture.completedFuture(true);

  SealWriter(CurrentDatabase database, RetainedLog log, Lock applying) {
    this.database = database;
    this.log = log;
    this.applying = applying;
  }

  /**
   * Bounds the changes on the heap, and returns whether a seal must begin. One is due when they
   * reach their limit. If RocksDB stalls, and they reach twice the limit during a seal, this waits
   * for that seal. The caller must not hold the apply lock.
   */
  boolean awaitCapacity(BooleanSupplier isDue) {
    long unsealedBytes = database.state().unsealedBytes();
    if (unsealedBytes >= 2 * MAX_TREE_BYTES) {
      long startNanos = System.nanoTime();
      await();
      waitNanos.addAndGet(System.nanoTime() - startNanos);
    }
    return !isBusy() && (unsealedBytes >= MAX_TREE_BYTES || isDue.getAsBoolean());
  }

  /** Waits for the seal in progress, if any. The caller must not hold the apply lock. */
  void await() {
    writing.join();
  }

  /** Returns whether no seal may begin: during one, after a failure, or without a database. */
  boolean isBusy() {
    return !writing.isDone() || database.faults().hasFailed() || !database.isOpen();
  }

  /** Begins a seal, as {@link io.ratiskv.statemachine.snapshot.SnapshotStorage#begin} describes. */
  void begin(TermIndex applied, long logBytes, CompletableFuture<Long> request) {
    DiskState.Seal seal = database.state().seal(applied.getTerm(), applied.getIndex());
    requireNonNull(database.reclaimer()).sealBegun();
    writing = TaskMonitor.runAsync(() -> write(seal, applied, logBytes, request), writer);
  }

  private void write(
      DiskState.Seal seal, TermIndex applied, long logBytes, CompletableFuture<Long> request) {
    long beginNanos = System.nanoTime();
    DatabaseFaults faults = database.faults();
    faults.sealStarted();
    try {
      seal.write();
      applying.lock();
      try {
        seal.finish();
        database.sealed(applied);
        log.sealed(applied.getIndex(), logBytes);
      } finally {
        applying.unlock();
      }
      requireNonNull(database.reclaimer()).sealed();
      long millis = counter.taken(beginNanos);
      LOG.info("took a snapshot at index {} in {} ms", applied.getIndex(), millis);
      request.complete(applied.getIndex());
    } catch (IOException | RuntimeException | Error e) {
      faults.sealFailed(
          e,
          () -> {
            counter.failed();
            request.completeExceptionally(e);
          });
    }
  }

  SnapshotCounts counts() {
    return counter.counts();
  }

  /** Returns the total time for which {@link #awaitCapacity} has waited. */
  long waitNanos() {
    return waitNanos.get();
  }

  /** Waits for the seal in progress, and stops the thread. */
  void close() {
    await();
    writer.shutdown();
  }
}
