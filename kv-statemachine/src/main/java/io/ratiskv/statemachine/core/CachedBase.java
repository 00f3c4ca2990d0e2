package io.ratiskv.statemachine.core;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Base} that keeps what was read on the heap: rows, and ranges without rows. A hot get
 * then needs no reader thread, and a repeated selector no database iterator. A base is immutable,
 * so nothing is ever invalidated. The cache starts empty after each seal, and when it is full. Long
 * values are not cached. Thread-safe.
 */
final class CachedBase implements Base {
  static final long MAX_BYTES = Math.min(16L << 20, Runtime.getRuntime().maxMemory() / 64);

  /** The heap that a span takes besides the bytes of its rows and its value. */
  private static final int SPAN_OVERHEAD_BYTES = 200;

  /**
   * A range of the base that contains at most one row, at its very end.
   *
   * @param end exclusive
   */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  record Span(Bytes end, @Nullable Bytes row, byte @Nullable [] value) {
    /** Returns the value of a row in this span; null if there is no such row. */
    byte @Nullable [] valueOf(Bytes wanted) {
      return wanted.equals(row) ? value : null;
    }
  }

  private final Base base;
  private final AtomicLong bytes = new AtomicLong();

  /** The spans by their first possible row. They may overlap. */
  private final ConcurrentSkipListMap<Bytes, Span> spans = new ConcurrentSkipListMap<>();

  private volatile boolean isRetired;

  CachedBase(Base base) {
    this.base = base;
  }

  /** Returns the base without the cache, for reads that are unlikely to be repeated. */
  Base uncached() {
    return base;
  }

  /** Empties the cache for good, because slow readers can keep many old bases reachable. */
  void retire() {
    isRetired = true;
    spans.clear();
  }

  /** Returns a cached span that covers a row; null if the disk must be read. Never blocks. */
  @Nullable Span spanAt(Bytes row) {
    Map.Entry<Bytes, Span> floor = spans.floorEntry(row);
    return floor != null && row.compareTo(floor.getValue().end()) < 0 ? floor.getValue() : null;
  }

  private void add(Bytes from, Span span) {
    int valueBytes = span.value() == null ? 0 : span.value().length;
    int added = SPAN_OVERHEAD_BYTES + from.length() + 2 * span.end().length() + valueBytes;
    if (bytes.addAndGet(added) > MAX_BYTES) {
      bytes.set(added);
      spans.clear();
    }
    if (!isRetired) {
      spans.put(from, span);
    }
  }

  @Override
  public byte @Nullable [] get(byte[] row) {
    Bytes wanted = Bytes.wrap(row);
    if (!Rows.isData(wanted)) {
      return base.get(row);
    }
    Span span = spanAt(wanted);
    if (span != null) {
      return span.valueOf(wanted);
    }
    byte[] value = base.get(row);
    add(wanted, new Span(wanted.successor(), value == null ? null : wanted, value));
    return value;
  }

  /** Adds nothing to the cache, because rows that are read together are about to be written. */
  @Override
  public List<byte @Nullable []> getAll(List<byte[]> rows) {
    List<byte @Nullable []> values = new ArrayList<>(rows.size());
    List<Integer> missed = new ArrayList<>();
    for (byte[] each : rows) {
      Bytes row = Bytes.wrap(each);
      Span span = spanAt(row);
      if (span == null) {
        missed.add(values.size());
      }
      values.add(span == null ? null : span.valueOf(row));
    }
    List<byte @Nullable []> read = base.getAll(missed.stream().map(rows::get).toList());
    for (int i = 0; i < read.size(); i++) {
      values.set(missed.get(i), read.get(i));
    }
    return values;
  }

  @Override
  public Cursor cursor(byte[] from, byte[] end, boolean descending) {
    return descending
        ? base.cursor(from, end, true)
        : new CachedCursor(Bytes.wrap(from), Bytes.wrap(end));
  }

  @Override
  public StorageException corrupt(String fault) {
    return base.corrupt(fault);
  }

  @Override
  public void retain() {
    base.retain();
  }

  @Override
  public void release() {
    base.release();
  }

  /** Follows the cached spans as far as they reach, and from there reads and caches the base. */
  private final class CachedCursor implements Cursor {
    private final Bytes end;

    /** The lowest row that the cursor has not passed. */
    private Bytes position;

    private @Nullable Cursor opened;
    private @Nullable Span current;

    CachedCursor(Bytes from, Bytes end) {
      this.position = from;
      this.end = end;
    }

    @Override
    public boolean next() {
      while (position.compareTo(end) < 0) {
        Span cached = opened == null ? spanAt(position) : null;
        Span span = cached == null ? read() : cached;
        current = span;
        position = span.end();
        if (span.row() != null) {
          return span.row().compareTo(end) < 0;
        }
      }
      return false;
    }

    private Span read() {
      if (opened == null) {
        opened = base.cursor(position.array(), end.array(), false);
      }
      Span span = new Span(end, null, null);
      if (opened.next()) {
        Bytes row = Bytes.wrap(opened.row());
        span = new Span(row.successor(), row, opened.value());
      }
      add(position, span);
      return span;
    }

    @Override
    public byte[] row() {
      return requireNonNull(requireNonNull(current).row()).array();
    }

    @Override
    public byte[] value() {
      return requireNonNull(requireNonNull(current).value());
    }

    @Override
    public long tombstones() {
      return opened == null ? 0 : opened.tombstones();
    }

    @Override
    public void close() {
      if (opened != null) {
        opened.close();
      }
    }
  }
}
