package io.ratiskv.cli.transfer;

import io.ratiskv.cli.transfer.EarlierValues.Header;
import io.ratiskv.statemachine.core.KvState;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.zip.CRC32C;

/**
 * What a file of changes asks for: each key gets back what it had before its first change, if it is
 * still as its last change left it. The lines may be in any order, and may be repeated.
 *
 * <p>Keys are numbered from 0, by the position of their first change in the file. A plan needs
 * about 60 bytes of heap and a copy of the key for each line. Not thread-safe.
 */
final class UndoPlan {
  /** The expected version of a key that was also changed between two of its lines. */
  static final long NO_VERSION = -1;

  /** The part of a line that stays on the heap. A length is -1 if the key does not exist. */
  private static final class Change {
    final byte[] name;
    final long version;
    final int previousBytes;
    final int valueBytes;
    final boolean hadTtl;
    final boolean wasLeased;
    final boolean isExpiry;

    /** Whether {@link #offset} leads to the previous value, and not only to its checksum. */
    boolean hasPrevious;

    long offset;
    int key;

    Change(ChangeLine line, long offset) {
      this.name = line.key();
      this.version = line.version();
      this.previousBytes = line.previousBytes();
      this.valueBytes = line.valueBytes();
      this.hadTtl = line.expiryMillis() != ChangeLine.NEVER;
      this.wasLeased = line.wasLeased();
      this.isExpiry = line.isExpiry();
      this.hasPrevious = line.previousChecksum() == ChangeLine.NO_CHECKSUM;
      this.offset = offset;
    }

    long resultingVersion() {
      return valueBytes < 0 ? 0 : version;
    }
  }

  private final EarlierValues values;

  /** All changes, by version once the plan is complete. */
  private final List<Change> changes = new ArrayList<>();

  private final List<Change> firsts = new ArrayList<>();
  private Change[] lasts = {};
  private boolean[] lacksLine = {};
  private String epoch = "";
  private boolean hasCompactLine;

  private UndoPlan(EarlierValues values) {
    this.values = values;
  }

  /**
   * Reads and validates the whole file, which is not needed afterwards.
   *
   * @param values must stay open while the plan is used
   * @throws BadFileException if a line is invalid, or the lines have different epochs
   */
  static UndoPlan of(Reader file, EarlierValues values, Progress progress) throws IOException {
    UndoPlan plan = new UndoPlan(values);
    ChangeLine.read(
        file,
        line -> {
          plan.add(line);
          progress.add(1);
        });
    plan.numberKeys();
    return plan;
  }

  private void add(ChangeLine line) {
    long number = line.previous().line();
    epoch = changes.isEmpty() ? line.epoch() : epoch;
    if (!line.epoch().equals(epoch)) {
      throw new BadFileException(
          number,
          "the epoch is %.40s, but that of the first line is %.40s".formatted(line.epoch(), epoch));
    }
    hasCompactLine |= line.previousChecksum() != ChangeLine.NO_CHECKSUM;
    Header header =
        new Header(number, line.previousVersion(), line.expiryMillis(), line.previousChecksum());
    changes.add(new Change(line, values.add(header, line.previous().value())));
  }

  private void numberKeys() {
    Comparator<Change> byVersion = Comparator.comparingLong(change -> change.version);
    Comparator<Change> byName = (one, other) -> Arrays.compareUnsigned(one.name, other.name);
    BiPredicate<Change, Change> sameKey = (one, other) -> Arrays.equals(one.name, other.name);
    changes.sort(byName.thenComparing(byVersion));
    forEachRun(sameKey, run -> firsts.add(run.get(0)));
    firsts.sort(Comparator.comparingLong(change -> change.offset));
    for (int key = 0; key < keys(); key++) {
      firsts.get(key).key = key;
    }
    lasts = new Change[keys()];
    lacksLine = new boolean[keys()];
    forEachRun(sameKey, this::chain);
    changes.sort(byVersion);
  }

  private void forEachRun(BiPredicate<Change, Change> isSame, Consumer<List<Change>> runs) {
    int start = 0;
    for (int i = 1; i <= changes.size(); i++) {
      if (i == changes.size() || !isSame.test(changes.get(start), changes.get(i))) {
        runs.accept(changes.subList(start, i));
        start = i;
      }
    }
  }

  private void chain(List<Change> ofKey) {
    Change last = ofKey.get(0);
    int key = last.key;
    for (Change next : ofKey) {
      next.key = key;
      if (next.version != last.version) {
        lacksLine[key] |= values.header(next.offset).version() != last.resultingVersion();
        if (lacksEarlierValue(key) && next.hasPrevious && !lacksLine[key]) {
          takeEarlierValue(key, values.value(next.offset, Math.max(0, next.previousBytes)));
        }
        last = next;
      }
    }
    lasts[key] = last;
  }

  /** Returns the epoch of the lines; empty if there are none. */
  String epoch() {
    return epoch;
  }

  /** Returns whether a line has only the appended bytes, which release 0.8.0 cannot read. */
  boolean hasCompactLine() {
    return hasCompactLine;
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
        (one, other) -> one.version == other.version,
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
    return lacksLine[key] ? NO_VERSION : lasts[key].resultingVersion();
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

  /** Returns whether there is any state of the cluster in which an undo writes the key. */
  boolean isWritable(int key) {
    return !wasLeased(key) && !lacksLine[key] && (existed(key) || lastBytes(key) >= 0);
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

  /** Returns the value's length after the first change; -1 for no value. */
  int firstBytes(int key) {
    return firsts.get(key).valueBytes;
  }

  /** Returns the value's length after the last change; -1 for no value. */
  int lastBytes(int key) {
    return lasts[key].valueBytes;
  }

  /** Returns what {@code max-data} counts for the key with a value of this length, or of -1. */
  long dataBytes(int key, int valueBytes, boolean hasTtl) {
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
