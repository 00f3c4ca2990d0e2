package io.ratiskv.rocksdb;

import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.database.StorageException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;

/** A {@link Base} that is a RocksDB snapshot. Each read and each cursor holds a reference to it. */
final class RocksBase implements Base {
  /** A bulk cursor buffers this much of each level, and of each file of level 0. */
  private static final int READAHEAD_BYTES = 512 << 10;

  /** Enough for any row with an inline value. */
  private static final int SHORT_BYTES = 512;

  /** {@link #emptyUntil} passes at most this many tombstones and invisible rows. */
  static final int MAX_SKIPPED_ROWS = 1024;

  private final RocksDB db;
  private final NativeGuard guard;

  /** Null for a read-only database, which never changes. */
  private final @Nullable Snapshot snapshot;

  private final ReadOptions options = new ReadOptions();
  private final AtomicInteger references = new AtomicInteger(1);

  /** Takes a snapshot. Must be called inside {@link NativeGuard#call}. */
  RocksBase(RocksDB db, NativeGuard guard, boolean isReadOnly) {
    this.db = db;
    this.guard = guard;
    this.snapshot = isReadOnly ? null : db.getSnapshot();
    options.setSnapshot(snapshot);
    guard.register(
        this,
        () -> {
          options.close();
          db.releaseSnapshot(snapshot);
        });
  }

  /** Reads one row. RocksDB's {@code multiGet} is unusable: it reports a corrupt row as absent. */
  @Override
  public byte @Nullable [] get(byte[] row) {
    retain();
    try {
      return guard.<byte @Nullable []>call(() -> db.get(options, row));
    } finally {
      release();
    }
  }

  @Override
  public List<byte @Nullable []> getAll(List<byte[]> rows) {
    List<byte @Nullable []> values = new ArrayList<>(Collections.nCopies(rows.size(), null));
    ParallelReads.run(rows.size(), i -> values.set(i, get(rows.get(i))));
    return values;
  }

  @Override
  public byte[] emptyUntil(byte[] from, byte[] end) {
    retain();
    try {
      return guard.call(() -> seek(from, end));
    } finally {
      release();
    }
  }

  private byte[] seek(byte[] from, byte[] end) throws RocksDBException {
    try (Slice upper = new Slice(end);
        ReadOptions bounded = new ReadOptions()) {
      bounded.setSnapshot(snapshot).setIterateUpperBound(upper);
      bounded.setMaxSkippableInternalKeys(MAX_SKIPPED_ROWS);
      try (RocksIterator iterator = db.newIterator(bounded)) {
        iterator.seek(from);
        iterator.status();
        return iterator.isValid() ? iterator.key() : end;
      }
    } catch (RocksDBException e) {
      Status status = e.getStatus();
      if (status != null && status.getCode() == Status.Code.Incomplete) {
        return from;
      }
      throw e;
    }
  }

  @Override
  public Cursor cursor(byte[] from, byte[] end, boolean descending) {
    return open(from, end, descending, false);
  }

  @Override
  public Cursor bulkCursor(byte[] from, byte[] end) {
    return open(from, end, false, true);
  }

  private Cursor open(byte[] from, byte[] end, boolean descending, boolean isBulk) {
    retain();
    try {
      return guard.call(() -> new RocksCursor(from, end, descending, isBulk));
    } catch (RuntimeException e) {
      release();
      throw e;
    }
  }

  @Override
  public StorageException corrupt(String fault) {
    Status corruption = new Status(Status.Code.Corruption, Status.SubCode.None, fault);
    return guard.report(new RocksDBException(fault, corruption));
  }

  @Override
  public void retain() {
    if (references.getAndUpdate(count -> count == 0 ? 0 : count + 1) == 0) {
      throw new StorageException(
          "the data was read too late: the server no longer keeps this version of it", false, null);
    }
  }

  @Override
  public void release() {
    if (references.decrementAndGet() == 0) {
      guard.free(this);
    }
  }

  private final class RocksCursor implements Cursor {
    private final RocksIterator iterator;
    private final boolean descending;
    private final boolean isBulk;

    /** Receives short rows and values, because JNI is slow to allocate an array. */
    private final byte[] buffer = new byte[SHORT_BYTES];

    private boolean hasStarted;
    private boolean isAtRow;
    private boolean isClosed;
    private byte[] row = {};
    private byte[] value = {};

    RocksCursor(byte[] from, byte[] end, boolean descending, boolean isBulk) {
      this.descending = descending;
      this.isBulk = isBulk;
      // The bounds keep RocksDB from passing tombstones outside the range.
      Slice lower = new Slice(from);
      Slice upper = new Slice(end);
      ReadOptions bounded = new ReadOptions();
      bounded.setSnapshot(snapshot).setIterateLowerBound(lower).setIterateUpperBound(upper);
      if (isBulk) {
        bounded.setReadaheadSize(READAHEAD_BYTES).setFillCache(false);
      }
      iterator = db.newIterator(bounded);
      guard.register(
          this,
          () -> {
            iterator.close();
            bounded.close();
            lower.close();
            upper.close();
          });
    }

    @Override
    public boolean next() {
      if (isClosed) {
        throw new IllegalStateException("the cursor is closed");
      }
      return guard.call(this::advance);
    }

    private boolean advance() throws RocksDBException {
      if (hasStarted && !isAtRow) {
        throw new IllegalStateException("the cursor has ended or failed");
      }
      if (!isBulk) {
        // The level is per thread, and enables the count in tombstones().
        db.setPerfLevel(PerfLevel.ENABLE_COUNT);
      }
      if (hasStarted && descending) {
        iterator.prev();
      } else if (hasStarted) {
        iterator.next();
      } else if (descending) {
        iterator.seekToLast();
      } else {
        iterator.seekToFirst();
      }
      hasStarted = true;
      isAtRow = iterator.isValid();
      if (!isAtRow) {
        // After a failed read, the iterator looks as if it had ended.
        iterator.status();
        return false;
      }
      int length = iterator.key(buffer);
      row = length > SHORT_BYTES ? iterator.key() : Arrays.copyOf(buffer, length);
      length = iterator.value(buffer);
      value = length > SHORT_BYTES ? iterator.value() : Arrays.copyOf(buffer, length);
      return true;
    }

    @Override
    public byte[] row() {
      return row;
    }

    @Override
    public byte[] value() {
      return value;
    }

    @Override
    public long tombstones() {
      return guard.call(() -> {
        PerfContext counts = db.getPerfContext();
        long skipped = counts.getInternalDeleteSkippedCount();
        if (skipped > 0) {
          counts.reset();
        }
        return skipped;
      });
    }

    @Override
    public void close() {
      if (!isClosed) {
        isClosed = true;
        guard.free(this);
        release();
      }
    }
  }
}
