package io.ratiskv.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.JsonLines;
import io.ratiskv.cli.continuous.History;
import io.ratiskv.cli.continuous.PastChange;
import io.ratiskv.protocol.Fingerprint;
import io.ratiskv.statemachine.core.map.Bytes;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the JSON lines of a history, to mark those after which their key had a write that no
 * version shows to an undo: a deletion whose key was created and deleted again, and a value whose
 * TTL was changed. A TTL that the value's session or the selected author sets before the last point
 * belongs to the write.
 *
 * <p>The lines, and the events of their keys, wait in private temporary files. The heap needs 8 MiB
 * and about a byte for each line. A failure of a file is a {@link CommandException}. Not
 * thread-safe.
 */
final class HeldLines implements History.Sequel, AutoCloseable {
  /** The events are divided by key, and only the keys of one part are on the heap at a time. */
  private static final int PARTS = 128;

  private static final int FILTER_BITS = 1 << 26;
  private static final int NO_LINE = -1;
  private static final long NO_SESSION = -1;
  private static final Kind[] KINDS = Kind.values();

  private enum Kind {
    PUT,
    DELETION,
    EXPIRY_CHANGE
  }

  /** What happened to a key. The version of an expiry change is that of the value. */
  private record Event(Kind kind, int line, long version, long session) {}

  private final @Nullable AuthorFilter author;
  private final Spool lines = new Spool();
  private final Map<Integer, Spool> parts = new HashMap<>();

  /** The hashes of the keys with a line. The events of other keys need no space. */
  private final BitSet hashes = new BitSet();

  private int count;

  HeldLines(@Nullable AuthorFilter author) {
    this.author = author;
  }

  /** Holds the line of a change. All calls must be in the order of the log. */
  void add(PastChange change, String line) {
    lines.add(line.getBytes(UTF_8));
    hashes.set(hash(change.key()));
    Kind kind = change.value() == null ? Kind.DELETION : Kind.PUT;
    write(change.key(), new Event(kind, count, change.version(), change.origin().session()));
    count = Math.incrementExact(count);
  }

  /** Takes note of a change that gets no line. */
  void omit(PastChange change) {
    if (change.value() == null) {
      write(change.key(), new Event(Kind.DELETION, NO_LINE, change.version(), NO_SESSION));
    }
  }

  @Override
  public boolean isNeeded() {
    return count > 0;
  }

  @Override
  public void changedAfterEnd(PastChange change) {
    omit(change);
  }

  @Override
  public void expiryChanged(
      Bytes key, long valueVersion, PastChange.Origin origin, boolean isAfterEnd) {
    if (isAfterEnd || author == null || !author.isAuthor(origin)) {
      long session = isAfterEnd ? NO_SESSION : origin.session();
      write(key, new Event(Kind.EXPIRY_CHANGE, NO_LINE, valueVersion, session));
    }
  }

  private static int hash(Bytes key) {
    return Math.floorMod(Fingerprint.of(ByteBuffer.wrap(key.array())), FILTER_BITS);
  }

  @SuppressWarnings("EnumOrdinal") // Only this process reads the file.
  private void write(Bytes key, Event event) {
    int hash = hash(key);
    if (hashes.get(hash)) {
      ByteBuffer bytes = ByteBuffer.allocate(1 + Integer.BYTES + 2 * Long.BYTES + key.length());
      bytes.put((byte) event.kind().ordinal()).putInt(event.line());
      bytes.putLong(event.version()).putLong(event.session()).put(key.array());
      parts.computeIfAbsent(hash % PARTS, part -> new Spool()).add(bytes.array());
    }
  }

  /**
   * Writes all lines in their order, with their marks, and finishes the output. Call it once, last.
   */
  void release(JsonLines output) {
    BitSet marked = new BitSet();
    parts.values().forEach(part -> mark(part, marked));
    int[] next = {0};
    lines.forEach(bytes -> {
      String line = new String(bytes, UTF_8);
      output.add(marked.get(next[0]++) ? HistoryLines.markChangedLater(line) : line);
    });
    output.finish();
  }

  private static void mark(Spool part, BitSet marked) {
    Map<ByteBuffer, Event> lastPuts = new HashMap<>();
    Map<ByteBuffer, Event> lastDeletions = new HashMap<>();
    part.forEach(record -> {
      ByteBuffer bytes = ByteBuffer.wrap(record);
      Event event = new Event(KINDS[bytes.get()], bytes.getInt(), bytes.getLong(), bytes.getLong());
      ByteBuffer key = bytes.slice();
      switch (event.kind()) {
        case PUT -> lastPuts.put(key, event);
        case DELETION -> {
          Event earlier =
              event.line() == NO_LINE ? lastDeletions.remove(key) : lastDeletions.put(key, event);
          if (earlier != null) {
            marked.set(earlier.line());
          }
        }
        case EXPIRY_CHANGE -> {
          Event put = lastPuts.get(key);
          if (put != null && put.version() == event.version() && put.session() != event.session()) {
            marked.set(put.line());
          }
        }
      }
    });
  }

  @Override
  public void close() {
    lines.close();
    parts.values().forEach(Spool::close);
  }
}
