package io.ratiskv.cli.undo;

import io.ratiskv.cli.transfer.BadFileException;
import io.ratiskv.cli.transfer.Progress;
import io.ratiskv.cli.undo.EarlierValues.Header;
import io.ratiskv.protocol.Fingerprint;
import io.ratiskv.statemachine.core.KvState;
import java.io.IOException;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * What a file of changes asks for: each key gets back what it had before its first change, if it is
 * still as its last change left it. The lines may be in any order, and may be repeated. Appends to
 * a log are left out, because readers may have passed them.
 *
 * <p>Keys are numbered from 0, by the version of their first change and then by name. A plan needs
 * about 70 bytes of heap and a copy of the key for each line. Not thread-safe.
 */
final class UndoPlan {
  /** The expected version of a key that was also changed between two of its lines. */
  static final long NO_VERSION = -1;

  /** An upper bound on the encoding of a key's conditions and operations, besides their data. */
  private static final int FRAMING_BYTES = 80;

  /** The part of a line that stays on the heap. A length is -1 if the key does not exist. */
  private static final class Change {
    final byte[] name;
    final long version;
    final int previousBytes;
    final int valueBytes;
    final long position;
    final boolean hadTtl;
    final boolean wasLeased;
    final boolean isExpiry;
    final boolean isChangedLater;

    /** Whether {@link #offset} leads to the previous value, and not only to its checksum. */
    boolean hasPrevious;

    /** Whether the line is the item or the counter of an append to a log. */
    boolean isAppend;

    long offset;
    int key = -1;

    Change(ChangeLine line, long offset) {
      this.name = line.previous().key();
      this.version = line.version();
      this.previousBytes = line.previousBytes();
      this.valueBytes = line.valueBytes();
      this.position = line.position();
      this.hadTtl = line.expiryMillis() != ChangeLine.NEVER;
      this.wasLeased = line.wasLeased();
      this.isExpiry = line.isExpiry();
      this.isChangedLater = line.isChangedLater();
      this.hasPrevious = line.previousChecksum() == ChangeLine.NO_CHECKSUM;
      this.offset = offset;
    }
  }

  private final EarlierValues values;

  /** All changes, by version once the plan is complete. */
  private final List<Change> changes = new ArrayList<>();

  private final List<Change> firsts = new ArrayList<>();
  private final Change[] lasts;
  private final boolean[] lacksLine;
  private final boolean[] hasLaterTtl;
  private final boolean[] isDeletedAgain;
  private String epoch = "";
  private long appends;

  /**
   * Reads and validates the whole file, which is not needed afterwards.
   *
   * @param values must stay open while the plan is used
   * @throws BadFileException if a line is invalid, or the lines have different epochs
   */
  UndoPlan(Reader file, EarlierValues values, Progress progress) throws IOException {
    this.values = values;
    ChangeLine.read(file, line -> add(line, progress));
    Comparator<Change> byVersion = Comparator.comparingLong(change -> change.version);
    Comparator<Change> byName = (one, other) -> Arrays.compareUnsigned(one.name, other.name);
    changes.sort(byVersion);
    forEachRun(byVersion, this::markAppends);
    changes.removeIf(change -> change.isAppend);
    changes.sort(byName.thenComparing(byVersion));
    forEachRun(
        byName,
        run -> {
          // The record of an earlier undo must stay as it is.
          if (!ProgressKey.matches(run.get(0).name)) {
            firsts.add(run.get(0));
          }
        });
    firsts.sort(byVersion);
    for (int key = 0; key < keys(); key++) {
      firsts.get(key).key = key;
    }
    lasts = firsts.toArray(Change[]::new);
    lacksLine = new boolean[keys()];
    hasLaterTtl = new boolean[keys()];
    isDeletedAgain = new boolean[keys()];
    forEachRun(byName, this::chain);
    changes.removeIf(change -> change.key < 0);
    changes.sort(byVersion);
  }

  private void add(ChangeLine line, Progress progress) {
    progress.add(1);
    long number = line.previous().line();
    epoch = changes.isEmpty() ? line.epoch() : epoch;
    if (!line.epoch().equals(epoch)) {
      throw new BadFileException(
          number,
          "the epoch is %.40s, but that of the first line is %.40s".formatted(line.epoch(), epoch));
    }
    Header header =
        new Header(number, line.previousVersion(), line.expiryMillis(), line.previousChecksum());
    changes.add(new Change(line, values.add(header, line.previous().value())));
  }

  /**
   * Finds the appends among the lines of one transaction. They leave a position in their counter,
   * and create the keys of consecutive positions up to that one.
   */
  private void markAppends(List<Change> transaction) {
    List<Change> counters = transaction.stream().filter(change -> change.position > 0).toList();
    if (counters.isEmpty()) {
      return;
    }
    Map<ByteBuffer, List<Change>> created =
        transaction.stream()
            .filter(change -> change.previousBytes < 0)
            .collect(Collectors.groupingBy(change -> ByteBuffer.wrap(change.name)));
    for (Change counter : counters) {
      for (long position = counter.position; position >= counter.version; position--) {
        List<Change> item = created.get(LogKeys.item(counter.name, position));
        if (item == null) {
          break;
        }
        appends += item.getFirst().isAppend ? 0 : 1;
        item.forEach(line -> line.isAppend = true);
        counter.isAppend = true;
      }
    }
  }

  /** Returns the number of appends to logs that the file has, and that the plan leaves out. */
  long appends() {
    return appends;
  }

  private void forEachRun(Comparator<Change> order, Consumer<List<Change>> runs) {
    int start = 0;
    for (int i = 1; i <= changes.size(); i++) {
      if (i == changes.size() || order.compare(changes.get(start), changes.get(i)) != 0) {
        runs.accept(changes.subList(start, i));
        start = i;
      }
    }
  }

  /** Gives the number of a key to its later changes, except for repeated lines. */
  private void chain(List<Change> ofKey) {
    int key = ofKey.get(0).key;
    for (Change next : ofKey) {
      if (key >= 0 && next.version != lasts[key].version) {
        next.key = key;
        lacksLine[key] |= values.header(next.offset).version() != expectedVersion(key);
        if (lacksEarlierValue(key) && next.hasPrevious && !lacksLine[key]) {
          takeEarlierValue(key, values.value(next.offset, Math.max(0, next.previousBytes)));
        }
        lasts[key] = next;
        isDeletedAgain[key] = false;
      }
      if (key >= 0 && next.isChangedLater) {
        (next.valueBytes < 0 ? isDeletedAgain : hasLaterTtl)[key] = true;
      }
    }
  }

  /** Returns the epoch of the lines; empty if there are none. */
  String epoch() {
    return epoch;
  }

  /** Returns a hash of the epoch, of the keys in this order, and of their versions. */
  long hash(int[] order) {
    long hash = epoch.hashCode();
    for (int key : order) {
      ByteBuffer input = ByteBuffer.allocate(name(key).length + 2 * Long.BYTES).put(name(key));
      input.putLong(firsts.get(key).version).putLong(lasts[key].version);
      hash = 31 * hash + Fingerprint.of(input.flip());
    }
    return hash;
  }

  int keys() {
    return firsts.size();
  }

  /**
   * Passes on the keys and the version of each transaction that has several lines. Keys that expire
   * together share a version, but are no transaction.
   */
  void forEachTransaction(ObjLongConsumer<int[]> transactions) {
    forEachRun(
        Comparator.comparingLong(change -> change.version),
        run -> {
          if (run.size() > 1 && !run.get(0).isExpiry) {
            int[] keys = run.stream().mapToInt(change -> change.key).toArray();
            transactions.accept(keys, run.get(0).version);
          }
        });
  }

  byte[] name(int key) {
    return firsts.get(key).name;
  }

  /** Returns the version that the last change left, 0 for a deletion, or {@link #NO_VERSION}. */
  long expectedVersion(int key) {
    long version = lastBytes(key) < 0 ? 0 : lasts[key].version;
    return lacksLine[key] ? NO_VERSION : version;
  }

  /** Returns the version of the last change. */
  long lastVersion(int key) {
    return lasts[key].version;
  }

  /** Returns whether a call that has no line changed the TTL of a value in the lines. */
  boolean hasLaterTtl(int key) {
    return hasLaterTtl[key];
  }

  /** Returns whether the key is known to have been created and deleted after its last line. */
  boolean isDeletedAgain(int key) {
    return isDeletedAgain[key];
  }

  /** Returns whether the key existed before its first change. */
  boolean existed(int key) {
    return earlierBytes(key) >= 0;
  }

  boolean wasLeased(int key) {
    return firsts.get(key).wasLeased;
  }

  boolean hadTtl(int key) {
    return firsts.get(key).hadTtl;
  }

  /** Returns how many conditions and operations restore a key; 0 if no undo writes it. */
  int commitParts(int key) {
    boolean isWritten = !wasLeased(key) && !lacksLine[key] && (existed(key) || lastBytes(key) >= 0);
    return isWritten ? (hadTtl(key) ? 4 : 3) : 0;
  }

  /** Returns an upper bound on the size of those conditions and operations. */
  int commitBytes(int key) {
    return commitParts(key) > 0 ? 4 * name(key).length + earlierBytes(key) + FRAMING_BYTES : 0;
  }

  /** Returns how long the key would still live without its changes; 0 or less if it would not. */
  long ttlMillis(int key) {
    if (!existed(key)) {
      return 0;
    }
    return hadTtl(key) ? header(key).expiryMillis() - System.currentTimeMillis() : Long.MAX_VALUE;
  }

  /** Returns the value's length before the first change; -1 for no value. */
  int earlierBytes(int key) {
    return firsts.get(key).previousBytes;
  }

  /** Returns the value's length after the last change; -1 for no value. */
  int lastBytes(int key) {
    return lasts[key].valueBytes;
  }

  /** Returns what restoring a key adds to the data that {@code max-data} limits. */
  int growthBytes(int key, boolean hasExpired, boolean hasTtlNow) {
    long restored = hasExpired ? 0 : dataBytes(key, earlierBytes(key), hadTtl(key));
    return (int) (restored - dataBytes(key, lastBytes(key), hasTtlNow));
  }

  private long dataBytes(int key, int valueBytes, boolean hasTtl) {
    int keyBytes = name(key).length;
    long expiryBytes = hasTtl ? KvState.expiryBytes(keyBytes) : 0;
    return valueBytes < 0 ? 0 : expiryBytes + KvState.KEY_OVERHEAD_BYTES + keyBytes + valueBytes;
  }

  /** Returns the earlier value of a key that existed, and that does not lack that value. */
  byte[] earlierValue(int key) {
    return values.value(firsts.get(key).offset, earlierBytes(key));
  }

  boolean isEarlierValue(int key, byte[] value) {
    if (value.length != earlierBytes(key)) {
      return false;
    }
    if (!lacksEarlierValue(key)) {
      return Arrays.equals(value, earlierValue(key));
    }
    CRC32C checksum = new CRC32C();
    checksum.update(value);
    return checksum.getValue() == header(key).checksum();
  }

  /** Returns whether the file has only the length and the checksum of the earlier value. */
  boolean lacksEarlierValue(int key) {
    return !firsts.get(key).hasPrevious;
  }

  /**
   * Takes a key's earlier value from the start of the value that its appends left.
   *
   * @throws BadFileException if that contradicts its first line
   */
  void takeEarlierValue(int key, byte[] afterAppends) {
    byte[] value = Arrays.copyOf(afterAppends, Math.min(earlierBytes(key), afterAppends.length));
    if (!isEarlierValue(key, value)) {
      throw new BadFileException(
          header(key).line(),
          name(key),
          "\"previousLength\" and \"previousCrc32c\" do not match the start of the later value");
    }
    Change first = firsts.get(key);
    first.offset = values.add(header(key), value);
    first.hasPrevious = true;
  }

  private Header header(int key) {
    return values.header(firsts.get(key).offset);
  }
}
