package io.ratiskv.client;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The plain writes of one attempt to a key or a range that it has read. Of those whose outcome is
 * known, it keeps only the first and the last that may be applied. Not thread-safe.
 */
final class Overwrites {
  /**
   * One such write.
   *
   * @param inBoth whether both branches change the key
   * @param readVersion the store version of the attempt's reads
   * @param hash the hash code of the write's operations on the key
   */
  record Overwrite(PlainWrites.Sent sent, boolean inBoth, long readVersion, int hash) {
    boolean isSkipped() {
      return inBoth ? sent.isRefused() : sent.isSkipped();
    }

    boolean mayHaveWritten(long version) {
      return sent.mayHaveVersion(version) && !isSkipped();
    }
  }

  /** The oldest write whose outcome was pending when last checked, and all later ones. */
  private final Deque<Overwrite> recent = new ArrayDeque<>(1);

  private @Nullable Overwrite first;
  private @Nullable Overwrite last;

  void add(Overwrite write) {
    settle();
    recent.addLast(write);
  }

  /** Returns the first write that may be applied; null if there is none. */
  @Nullable Overwrite first() {
    settle();
    return first == null ? recent.peekFirst() : first;
  }

  /** Returns the last write that may be applied; null if there is none. */
  @Nullable Overwrite last() {
    while (!recent.isEmpty() && recent.getLast().isSkipped()) {
      recent.removeLast();
    }
    return recent.isEmpty() ? last : recent.getLast();
  }

  private void settle() {
    while (!recent.isEmpty() && !recent.getFirst().sent().isPending()) {
      Overwrite write = recent.removeFirst();
      if (!write.isSkipped()) {
        first = first == null ? write : first;
        last = write;
      }
    }
  }
}
