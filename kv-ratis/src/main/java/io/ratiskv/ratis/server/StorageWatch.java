package io.ratiskv.ratis.server;

import io.ratiskv.ratis.server.log.LogFiles;
import io.ratiskv.ratis.storage.CommitRecord;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.Fatal;
import java.io.IOException;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Halts a server whose {@linkplain LogFiles log files} are gone, and {@linkplain CommitRecord
 * records its commit index} whenever it stops or halts.
 *
 * <p>The record goes to whatever is at the directory's path by then. So a supervisor cannot restart
 * the server with an older copy, or with the rest of its log.
 *
 * <p>Thread-safe.
 */
final class StorageWatch implements Fatal {
  /** How long a halt waits for the disk, which may hang. */
  private static final long TIMEOUT_MILLIS = 1000;

  private record Watched(Supplier<Optional<String>> loss, LongSupplier committed) {}

  private final CommitRecord record;
  private final Fatal fatal;

  /** Null unless the server has started completely, and has not stopped. */
  private volatile @Nullable Watched watched;

  /** Whether the previous check found a loss. Confined to the thread of {@link #check}. */
  private boolean wasLost;

  /** Whether a halt has looked at the disk. Guarded by this. */
  private boolean isInspected;

  /** The explanation of a loss that the first halt has found. */
  private volatile @Nullable String lossAtHalt;

  /** Creates a watch that passes each halt on to {@code fatal}. */
  StorageWatch(CommitRecord record, Fatal fatal) {
    this.record = record;
    this.fatal = fatal;
  }

  /** Begins to watch a division that has started. */
  void start(RaftServer.Division server) throws IOException {
    start(new LogFiles(server)::findLoss, server.getRaftLog()::getLastCommittedIndex);
  }

  void start(Supplier<Optional<String>> loss, LongSupplier committed) {
    watched = new Watched(loss, committed);
  }

  /**
   * Looks for the files, and halts the server if they are gone for the second time in a row. A
   * single look can fall into the replacement of a link, or a hiccup of a network file system. Call
   * it twice a second, from one thread.
   *
   * @param halting the first handler in the chain that ends with this one
   * @return whether nothing is known to be gone, so that the directory may be written to
   */
  boolean check(Fatal halting) {
    Watched now = watched;
    if (now == null) {
      return true;
    }
    Optional<String> loss = now.loss().get();
    if (loss.isPresent() && wasLost) {
      String message = explain(loss.get(), now);
      halting.halt(Reason.LOG_FAILED, message, new IOException(message));
    }
    wasLost = loss.isPresent();
    return !wasLost;
  }

  /** Records the commit index, and names a loss of the files if that has caused the failure. */
  @Override
  public void halt(Reason reason, String message, Throwable cause) {
    try {
      Watched now = watched;
      if (now != null && reason != Reason.REMOVED) {
        inspectOnce(now);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      String explained = lossAtHalt;
      fatal.halt(reason, explained == null ? message : explained, cause);
    }
  }

  /**
   * Uses the disk for the first halt only; concurrent ones wait for that. In an embedded member, a
   * failed log causes a halt for each queued entry.
   */
  private synchronized void inspectOnce(Watched now) throws InterruptedException {
    if (isInspected) {
      return;
    }
    Runnable inspect =
        () -> {
          now.loss().get().ifPresent(loss -> lossAtHalt = explain(loss, now));
          record.raiseTo(now.committed().getAsLong());
        };
    Thread last = DaemonThreads.named("kv-storage-watch").newThread(inspect);
    last.start();
    isInspected = true;
    last.join(TIMEOUT_MILLIS);
  }

  private static String explain(String loss, Watched server) {
    return ("%s while the server was running. It has committed the log up to entry %s, and a copy"
            + " may end earlier ('kv offline inspect' shows where). If the files were moved, move"
            + " them back; otherwise let the server rejoin the cluster. If it is the only server,"
            + " restore a backup")
        .formatted(loss, server.committed().getAsLong());
  }

  /** Records the commit index of a server that has been closed, and ends the watch. Idempotent. */
  void stopped() {
    Watched last = watched;
    if (last != null) {
      record.raiseTo(last.committed().getAsLong());
      abandon();
    }
  }

  /** Ends the watch without a record, as a crash does. */
  void abandon() {
    watched = null;
  }
}
