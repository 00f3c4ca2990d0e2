package io.ratiskv.client;

import io.ratiskv.internal.KeyText;
import io.ratiskv.protocol.v1.Change.AppendedTo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a {@link Mirror}. An append takes amortized time in proportion to the appended
 * bytes, and reserves at most an eighth of the value's length for later appends. Not thread-safe,
 * but the returned entries never change.
 */
final class MirrorEntries {
  /** Up to this length an append copies the value, because a buffer would cost more memory. */
  private static final int MAX_COPIED_BYTES = 1 << 10;

  private static final int GROWTH_DIVISOR = 8;

  /** Thrown if a partial change extends another value than the mirror holds. */
  static final class Mismatch extends RuntimeException {
    private static final long serialVersionUID = 1;

    private Mismatch(ByteString key, AppendedTo expected, @Nullable Entry held) {
      super(
          "an append to key %s extends %s bytes, version %s, but the mirror's value is %s"
              .formatted(
                  KeyText.quote(key),
                  expected.getLength(),
                  expected.getVersion(),
                  GetResult.of(held)));
    }
  }

  private final Map<ByteString, Entry> entries =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());

  /**
   * For each long value whose last change was an append, an array that starts with that value.
   * Earlier entries of the key share the array, so only the bytes after the value may be written.
   */
  private final Map<ByteString, byte[]> buffers = new HashMap<>();

  @Nullable Entry get(ByteString key) {
    return entries.get(key);
  }

  /** Returns a copy of all entries, in key order. */
  List<Entry> all() {
    return List.copyOf(entries.values());
  }

  void replaceAll(List<Entry> state) {
    entries.clear();
    buffers.clear();
    state.forEach(entry -> entries.put(entry.keyBytes(), entry));
  }

  /** Applies all changes in order, or throws a {@link Mismatch} and applies none. */
  void apply(List<Change> changes) {
    List<@Nullable Entry> replaced = new ArrayList<>(changes.size());
    try {
      changes.forEach(change -> replaced.add(apply(change)));
    } catch (Mismatch e) {
      for (int i = replaced.size() - 1; i >= 0; i--) {
        replace(changes.get(i).entry().keyBytes(), replaced.get(i));
      }
      throw e;
    }
  }

  /** Applies a change, and returns the entry that it has replaced. */
  private @Nullable Entry apply(Change change) {
    ByteString key = change.entry().keyBytes();
    AppendedTo expected = change.appendedTo();
    if (expected == null) {
      return replace(key, change.deleted() ? null : change.entry());
    }
    Entry held = entries.get(key);
    if (held == null
        || held.version() != expected.getVersion()
        || held.valueBytes().size() != expected.getLength()) {
      throw new Mismatch(key, expected, held);
    }
    ByteString value = append(held, change.entry().valueBytes());
    return entries.put(key, new Entry(held.keyBytes(), value, change.version()));
  }

  private @Nullable Entry replace(ByteString key, @Nullable Entry entry) {
    buffers.remove(key);
    return entry == null ? entries.remove(key) : entries.put(key, entry);
  }

  private ByteString append(Entry held, ByteString tail) {
    ByteString head = held.valueBytes();
    int length = head.size() + tail.size();
    if (length <= MAX_COPIED_BYTES) {
      return UnsafeByteOperations.unsafeWrap(head.concat(tail).toByteArray());
    }
    byte[] buffer = buffers.get(held.keyBytes());
    if (buffer == null || buffer.length < length) {
      buffer = new byte[length + length / GROWTH_DIVISOR];
      head.copyTo(buffer, 0);
      buffers.put(held.keyBytes(), buffer);
    }
    tail.copyTo(buffer, head.size());
    return UnsafeByteOperations.unsafeWrap(buffer, 0, length);
  }
}
