package io.ratiskv.rocksdb;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.TickerType;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Detects failed compactions, and ends the error state in which a full disk leaves RocksDB.
 *
 * <p>In that state, RocksDB rejects a compaction unless twice its input is free, even if it would
 * write nothing ({@code SstFileManagerImpl::EnoughRoomForCompaction}). Every five seconds, it ends
 * the state if the input of the last accepted compaction would fit ({@code ClearError}). A small
 * compaction therefore lets all others run again.
 *
 * <p>This class polls counters, because RocksDB's threads cannot call an event listener that a
 * child class loader has loaded. Thread-safe; must be called inside {@link NativeGuard#call}.
 */
final class CompactionErrors {
  private static final String TOO_LARGE = "Compaction too large for the free disk space";

  private final RocksDB db;
  private final RocksSettings settings;

  /** The counters at the last poll. Guarded by {@code this}. */
  private long errors;

  private long rejections;

  CompactionErrors(RocksDB db, RocksSettings settings) {
    this.db = db;
    this.settings = settings;
  }

  /** Adds the reason to a rejection, which RocksDB's Java API reports only as "Undefined". */
  static RocksDBException explain(RocksDBException e) {
    return hasCode(e, Status.Code.Undefined) ? new RocksDBException(TOO_LARGE, e.getStatus()) : e;
  }

  private static boolean hasCode(RocksDBException e, Status.Code code) {
    Status status = e.getStatus();
    return status != null && status.getCode() == code;
  }

  /** Returns the reason, if a compaction has failed or was rejected since the last call. */
  synchronized Optional<String> poll() {
    long oldErrors = errors;
    long oldRejections = rejections;
    errors = settings.statistics.getTickerCount(TickerType.ERROR_HANDLER_BG_ERROR_COUNT);
    rejections = settings.statistics.getTickerCount(TickerType.COMPACTION_CANCELLED);
    if (errors > oldErrors) {
      // Every other error of a compaction stops all writes.
      return Optional.of(writeError().orElse("No space left on device"));
    }
    return rejections > oldRejections ? Optional.of(TOO_LARGE) : Optional.empty();
  }

  /** Returns the error that has stopped all writes. Java can get it only from a write. */
  private Optional<String> writeError() {
    try (WriteBatch nothing = new WriteBatch();
        WriteOptions options = new WriteOptions()) {
      // Waits for RocksDB's mutex, under which it first counts an error and then stops the writes.
      var _ = db.getLongProperty("rocksdb.background-errors");
      db.write(options.setDisableWAL(true).setNoSlowdown(true), nothing);
      return Optional.empty();
    } catch (RocksDBException e) {
      boolean isStall = hasCode(e, Status.Code.Incomplete);
      return isStall ? Optional.empty() : Optional.ofNullable(e.getMessage());
    }
  }

  /** Rewrites the smallest table file within its level, if it has at most {@code maxBytes}. */
  void clear(long maxBytes) throws RocksDBException {
    LiveFileMetaData smallest =
        db.getLiveFilesMetaData().stream()
            .filter(file -> !file.beingCompacted() && file.size() <= maxBytes)
            .min(Comparator.comparingLong(LiveFileMetaData::size))
            .orElse(null);
    if (smallest != null && writeError().isEmpty()) {
      new PartialCompaction(List.of(smallest), smallest.level(), smallest.size())
          .run(db, settings.options.compressionType(), Long.MAX_VALUE);
    }
  }
}
