package io.ratiskv.client;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toCollection;

import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Detects a function that conflicts with itself, because it changes what it has read with a plain
 * call instead of its {@link Tx}. Doing so once is legitimate, for example to create a default
 * value. Not thread-safe.
 *
 * <p>Only writes that were applied count. An unconditional write that repeats one is rejected. A
 * conditional write is always sent, because only the servers know whether its conditions hold.
 */
final class PlainWrites {
  /** The call ends once conditional writes have replaced the function's own value this often. */
  private static final int MAX_CONDITIONAL_REPEATS = 2;

  /** The outcome of a plain write. Thread-safe. */
  static final class Sent {
    /** Null if the write was not executed, or is conditional and has no response yet. */
    private volatile @Nullable Boolean conditionsHeld;

    private volatile long version;

    void executed(boolean held, long at) {
      version = at;
      conditionsHeld = held;
    }

    void ended(@Nullable Throwable failure) {
      if (failure instanceof KvException e && e.outcome() == Outcome.NOT_APPLIED) {
        conditionsHeld = null;
      }
    }
  }

  /**
   * A plain write to something that its attempt had read.
   *
   * @param inThen whether the write changes it if the conditions hold
   * @param inOtherwise whether the write changes it if they fail
   * @param readVersion the store version of the attempt's reads
   * @param repeats how many attempts in a row have replaced the function's own earlier value
   */
  private record Overwrite(
      Sent sent, boolean inThen, boolean inOtherwise, long readVersion, int repeats) {
    boolean isApplied() {
      Boolean held = sent.conditionsHeld;
      return held != null && (held ? inThen : inOtherwise);
    }
  }

  /** The overwrites of the earlier attempts, by a list of one key or of a scan's two bounds. */
  private final Map<List<ByteString>, Overwrite> earlier = new HashMap<>();

  /** The overwrites of this attempt, which move to {@link #earlier} when the next one starts. */
  private final Map<List<ByteString>, Overwrite> current = new HashMap<>();

  /** The scans to which this attempt has added a key. */
  private final Map<List<ByteString>, Overwrite> extended = new HashMap<>();

  private @Nullable Tx tx;
  private @Nullable ReadSet reads;

  /** Throws if conditional writes keep causing the conflicts. */
  void startAttempt(Tx newTx, ReadSet newReads) {
    current.forEach(this::remember);
    current.clear();
    // A function that has not reached its end may have more defaults to create.
    if (tx != null && tx.conflict() == null) {
      extended.forEach(this::remember);
    }
    extended.clear();
    tx = newTx;
    reads = newReads;
  }

  private void remember(List<ByteString> read, Overwrite write) {
    if (!write.isApplied()) {
      return;
    }
    if (write.repeats >= MAX_CONDITIONAL_REPEATS) {
      String history = "Such a write was applied in " + (write.repeats + 1) + " attempts";
      throw conflict(read.get(0), history);
    }
    earlier.put(read, write);
  }

  /**
   * Throws, and fails the attempt, if an operation would repeat a write of an earlier attempt.
   *
   * @param isMapUpdate whether a {@link KvMap} has already decided to write, so that its condition
   *     only detects other writers
   * @return where to record the outcome; null if the operation changes nothing that was read
   */
  @Nullable Sent check(Operation operation, boolean isMapUpdate) {
    Transaction parts = operation.getTransaction();
    Set<ByteString> then =
        readKeysOf(operation.hasTransaction() ? parts.getThenList() : List.of(operation));
    Set<ByteString> otherwise = readKeysOf(parts.getOtherwiseList());
    if (then.isEmpty() && otherwise.isEmpty()) {
      return null;
    }
    Sent sent = new Sent();
    if (isMapUpdate || parts.getWhenCount() == 0) {
      then.forEach(this::checkUnconditional);
      // The function need not wait for the response.
      sent.conditionsHeld = true;
      then.forEach(key -> recordUnconditional(key, sent));
    } else {
      Stream.concat(then.stream(), otherwise.stream())
          .forEach(
              key -> recordConditional(key, sent, then.contains(key), otherwise.contains(key)));
    }
    return sent;
  }

  /** Returns the keys that the operations change, and that a get or a scan has covered. */
  private Set<ByteString> readKeysOf(List<Operation> operations) {
    ReadSet seen = requireNonNull(reads);
    return operations.stream()
        .flatMap(this::keysOf)
        .filter(key -> seen.keys().contains(key) || seen.scanOf(key) != null)
        .collect(toCollection(LinkedHashSet::new));
  }

  private Stream<ByteString> keysOf(Operation operation) {
    ReadSet seen = requireNonNull(reads);
    return switch (operation.getKind()) {
      case PUT, PUT_KEEPING_EXPIRY, APPEND, INCREMENT -> Stream.of(operation.getKey());
      case DELETE -> Stream.of(operation.getKey()).filter(key -> seen.versionOf(key) != 0);
      case DELETE_RANGE -> seen.existingIn(new KeyRange(operation.getKey(), operation.getEnd()));
      // The other operations change no version.
      default -> Stream.empty();
    };
  }

  private void checkUnconditional(ByteString key) {
    ReadSet seen = requireNonNull(reads);
    long version = seen.versionOf(key);
    // If the key is missing, nothing of the earlier write is left, so it may be created again.
    if (version != 0 && applied(List.of(key)) != null) {
      throw requireNonNull(tx)
          .fail(conflict(key, "That write was applied in an earlier attempt, and is not repeated"));
    }
    KeyRange scan = seen.scanOf(key);
    Overwrite inRange = scan == null ? null : applied(List.of(scan.from(), scan.end()));
    // If the key has changed since that attempt, the function reacts to another writer.
    if (inRange != null && version <= inRange.readVersion) {
      throw requireNonNull(tx)
          .fail(
              conflict(
                  key,
                  "An earlier attempt has changed that range too, so this write is not sent. If"
                      + " each attempt should make such a write, give the write a condition"));
    }
  }

  private @Nullable Overwrite applied(List<ByteString> read) {
    Overwrite write = earlier.get(read);
    return write != null && write.isApplied() ? write : null;
  }

  private void recordUnconditional(ByteString key, Sent sent) {
    ReadSet seen = requireNonNull(reads);
    Overwrite write = new Overwrite(sent, true, false, seen.version(), 0);
    current.put(List.of(key), write);
    KeyRange scan = seen.scanOf(key);
    if (scan != null) {
      (seen.versionOf(key) == 0 ? extended : current).put(List.of(scan.from(), scan.end()), write);
    }
  }

  private void recordConditional(ByteString key, Sent sent, boolean inThen, boolean inOtherwise) {
    ReadSet seen = requireNonNull(reads);
    Overwrite last = applied(List.of(key));
    int repeats = last != null && last.sent.version == seen.versionOf(key) ? last.repeats + 1 : 0;
    Overwrite write = new Overwrite(sent, inThen, inOtherwise, seen.version(), repeats);
    current.merge(List.of(key), write, (first, next) -> first.isApplied() ? first : next);
  }

  private IllegalStateException conflict(ByteString key, String history) {
    KeyRange scan = requireNonNull(reads).scanOf(key);
    return new IllegalStateException(
        ("the function of transact conflicts with itself: it has read %s, and writes %s outside the"
                + " transaction. %s. To write inside it, use tx or tx.map(map)")
            .formatted(
                scan == null ? TxConflict.describe(key) : TxConflict.describe(scan),
                TxConflict.describe(key),
                history));
  }
}
