package io.ratiskv.ycsb;

import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Times the calls to a store. Gets and scans count as reads. The calls are thread-safe. */
final class Latencies implements Store {
  private static final long MAX_NANOS = TimeUnit.HOURS.toNanos(1);

  private final Store store;
  private final Histogram reads = new AtomicHistogram(MAX_NANOS, 2);
  private final Histogram writes = new AtomicHistogram(MAX_NANOS, 2);

  Latencies(Store store) {
    this.store = store;
  }

  @Override
  public @Nullable Row get(String key) {
    long start = System.nanoTime();
    Row row = store.get(key);
    reads.recordValue(System.nanoTime() - start);
    return row;
  }

  @Override
  public List<Row> scan(String from, String end, int limit) {
    long start = System.nanoTime();
    List<Row> rows = store.scan(from, end, limit);
    reads.recordValue(System.nanoTime() - start);
    return rows;
  }

  @Override
  public void put(Row row) {
    long start = System.nanoTime();
    store.put(row);
    writes.recordValue(System.nanoTime() - start);
  }

  @Override
  public void delete(String key) {
    long start = System.nanoTime();
    store.delete(key);
    writes.recordValue(System.nanoTime() - start);
  }

  /** Forgets all times. No call may be running. */
  void reset() {
    reads.reset();
    writes.reset();
  }

  /** Returns a table cell each for reads and writes, with the median and 99th percentile in ms. */
  String cells() {
    return cell(reads) + " | " + cell(writes);
  }

  private static String cell(Histogram times) {
    double median = (double) times.getValueAtPercentile(50) / 1e6;
    double tail = (double) times.getValueAtPercentile(99) / 1e6;
    return times.getTotalCount() == 0
        ? ""
        : String.format(Locale.ROOT, "%.2f / %.1f", median, tail);
  }
}
