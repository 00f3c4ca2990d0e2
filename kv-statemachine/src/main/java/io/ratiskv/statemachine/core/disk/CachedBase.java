package io.ratiskv.statemachine.core.disk;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.map.Bytes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Base} that keeps what was read on the heap: rows, and ranges without rows. A hot get
 * then needs no reader thread, and a repeated selector no database iterator. A base is immutable,
 * so nothing is ever invalidated. The cache starts empty after each seal, and when it is full. Of a
 * long value, only the head is cached. Thread-safe.
 */
final class CachedBase extends ForwardingBase<GapBase> {
  static final long MAX_BYTES = MemoryShare.DISK_CACHE.bytes();

  /** The heap that a span takes besides the bytes of its rows and its value. */
  private static final int SPAN_OVERHEAD_BYTES = 200;

  /** Starting a cursor costs about as much as this many steps, and a queue advances row by row. */
  private static final int READ_AHEAD_ROWS = 16;

  /** Looking for an empty range may read from disk, and is in vain if new keys are random. */
  static final int ABSENT_ROWS_PER_SEARCH = 1024;

  /**
   * A range of the base that contains at most one row, at its very end.
   *
   * @param end exclusive
   * @param tombstones how many deleted rows a cursor passed in this range
   */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  record Span(Bytes end, @Nullable Bytes row, byte @Nullable [] value, long tombstones) {
    /** Returns the value of a row in this span; null if there is no such row. */
    byte @Nullable [] valueOf(Bytes wanted) {
      return row != null && wanted.equals(row) ? value : null;
    }
  }

  private final AtomicLong bytes = new AtomicLong();

  /** How many rows {@link #getAll} has looked for in the base without finding them. */
  private final AtomicLong absentRows = new AtomicLong();

  /** The spans by their first possible row. They may overlap. */
  private final ConcurrentSkipListMap<Bytes, Span> spans = new ConcurrentSkipListMap<>();

  private volatile boolean isRetired;

  CachedBase(Base base) {
    super(new GapBase(base));
  }

  /** Returns the base without the cache, for reads that are unlikely to be repeated. */
  Base uncached() {
    return base;
  }

  /** Empties and disables the cache, because slow readers can keep many old bases reachable. */
  void retire() {
    isRetired = true;
    base.retire();
    spans.clear();
  }

  /** Returns a cached span that covers a row; null if the disk must be read. Never blocks. */
  @Nullable Span spanAt(Bytes row) {
    Map.Entry<Bytes, Span> floor = spans.floorEntry(row);
    return floor != null && row.compareTo(floor.getValue().end()) < 0 ? floor.getValue() : null;
  }

  /** Caches a span, and returns the heap that it takes. */
  private int add(Bytes from, Span span) {
    int valueBytes = span.value() == null ? 0 : span.value().length;
    int added = SPAN_OVERHEAD_BYTES + from.length() + 2 * span.end().length() + valueBytes;
    if (bytes.addAndGet(added) > MAX_BYTES) {
      bytes.set(added);
      spans.clear();
    }
    if (!isRetired) {
      spans.put(from, span);
    }
    return added;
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
    add(wanted, new Span(wanted.successor(), value == null ? null : wanted, value, 0));
    return value;
  }

  /** Returns the head of the long value in a row. Calls {@code read} only if it is not cached. */
  ByteString head(Bytes row, Supplier<ByteString> read) {
    Span span = spanAt(row);
    byte[] head = span == null ? null : span.valueOf(row);
    if (head == null) {
      head = read.get().toByteArray();
      add(row, new Span(row.successor(), row, head, 0));
    }
    return UnsafeByteOperations.unsafeWrap(head);
  }

  /**
   * Caches no rows, because those that are read together are about to be written. Now and then it
   * caches the empty range after an absent row, where the next rows fall if new keys ascend.
   */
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
      if (read.get(i) == null && absentRows.incrementAndGet() % ABSENT_ROWS_PER_SEARCH == 0) {
        addEmptyRange(Bytes.wrap(rows.get(missed.get(i))));
      }
    }
    return values;
  }

  private void addEmptyRange(Bytes from) {
    Bytes end = Bytes.wrap(base.emptyUntil(from.array(), Rows.all(Rows.DATA).end().array()));
    if (from.compareTo(end) < 0) {
      add(from, new Span(end, null, null, 0));
    }
  }

  @Override
  public Cursor cursor(byte[] from, byte[] end, boolean descending) {
    return descending
        ? base.cursor(from, end, true)
        : new CachedCursor(Bytes.wrap(from), Bytes.wrap(end));
  }

  /**
   * Follows the cached spans, and reads a few rows at a time where there are none. Once it has read
   * half of what the cache holds, it bypasses the cache, where it would only evict its own rows.
   */
  private final class CachedCursor implements Cursor {
    private final Bytes end;

    /** The spans from {@link #position} on that were read ahead. */
    private final Deque<Span> ahead = new ArrayDeque<>();

    /** The lowest row that the cursor has not passed. */
    private Bytes position;

    private @Nullable Span current;
    private long tombstones;
    private long readBytes;
    private @Nullable Cursor bypass;

    CachedCursor(Bytes from, Bytes end) {
      this.position = from;
      this.end = end;
    }

    @Override
    public boolean next() {
      tombstones = 0;
      while (position.compareTo(end) < 0) {
        if (ahead.isEmpty() && readBytes > MAX_BYTES / 2) {
          bypass = bypass == null ? base.cursor(position.array(), end.array(), false) : bypass;
          return bypass.next();
        }
        Span cached = ahead.isEmpty() ? spanAt(position) : ahead.removeFirst();
        Span span = cached == null ? readAhead() : cached;
        current = span;
        position = span.end();
        tombstones += span.tombstones();
        if (span.row() != null) {
          return span.row().compareTo(end) < 0;
        }
      }
      return false;
    }

    /** Reads the next spans from the base, and returns the first. */
    private Span readAhead() {
      try (Cursor rows = base.cursor(position.array(), end.array(), false)) {
        Bytes from = position;
        while (ahead.size() < READ_AHEAD_ROWS && from.compareTo(end) < 0) {
          Bytes row = rows.next() ? Bytes.wrap(rows.row()) : null;
          Span span =
              row == null
                  ? new Span(end, null, null, rows.tombstones())
                  : new Span(row.successor(), row, rows.value(), rows.tombstones());
          readBytes += add(from, span);
          ahead.add(span);
          from = span.end();
        }
      }
      return ahead.removeFirst();
    }

    @Override
    public byte[] row() {
      return bypass != null ? bypass.row() : requireNonNull(requireNonNull(current).row()).array();
    }

    @Override
    public byte[] value() {
      return bypass != null ? bypass.value() : requireNonNull(requireNonNull(current).value());
    }

    @Override
    public long tombstones() {
      return tombstones + (bypass == null ? 0 : bypass.tombstones());
    }

    @Override
    public void close() {
      if (bypass != null) {
        bypass.close();
      }
    }
  }
}
