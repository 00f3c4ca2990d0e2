package io.ratiskv.service.diagnostics;

import io.ratiskv.protocol.Limits;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.jspecify.annotations.Nullable;

/** Keeps the first rows of an order, within a number and a size. Not thread-safe. */
final class TopRows<R extends MessageLite> {
  /** The tag and the length of a row in its reply. */
  private static final int ROW_OVERHEAD_BYTES = 4;

  private final int limit;
  private final int maxBytes;
  private final Comparator<R> order;
  private final PriorityQueue<R> lastFirst;

  /** The first of the rows that were left out. A later row stays out even if it would fit. */
  private @Nullable R cut;

  private int bytes;
  private long total;

  /** Creates the only list of a reply. The limit is unsigned. */
  TopRows(int limit, Comparator<R> order) {
    this(limit, 1, order);
  }

  /** Creates one of several lists that share a reply. */
  TopRows(int limit, int lists, Comparator<R> order) {
    this.limit = limit < 0 ? Integer.MAX_VALUE : limit;
    this.maxBytes = Limits.MAX_VALUE_BYTES / lists;
    this.order = order;
    this.lastFirst = new PriorityQueue<>(order.reversed());
  }

  void add(R row) {
    total++;
    if (cut != null && order.compare(row, cut) >= 0) {
      return;
    }
    lastFirst.add(row);
    bytes += ROW_OVERHEAD_BYTES + row.getSerializedSize();
    while (lastFirst.size() > limit || bytes > maxBytes) {
      cut = lastFirst.remove();
      bytes -= ROW_OVERHEAD_BYTES + cut.getSerializedSize();
    }
  }

  List<R> list() {
    return lastFirst.stream().sorted(order).toList();
  }

  /** Returns the number of rows that were added. */
  long total() {
    return total;
  }
}
