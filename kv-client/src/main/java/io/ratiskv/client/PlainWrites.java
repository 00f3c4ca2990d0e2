package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Detects a function that conflicts with itself, because it changes what it has read with a plain
 * call instead of its {@link Tx}. Doing so once is legitimate, for example to create a default
 * value. Not thread-safe.
 *
 * <p>One branch of a write counts: the second if the function's reads show that a condition fails,
 * and otherwise the first. It counts until it is known not to be applied. A write that repeats one
 * is rejected. If that depends on its conditions, it is sent with an empty first branch, so that
 * the servers decide atomically.
 */
final class PlainWrites {
  /** The outcome of a plain write. Any thread may record it. */
  static final class Sent {
    /** Whether the branch that counts is the one for failed conditions. */
    private final boolean isOtherwise;

    /** Whether that branch is known not to be applied. */
    private volatile boolean isSkipped;

    /** Whether neither branch was applied. */
    private volatile boolean isRefused;

    /**
     * Fails the attempt, and returns the error. Null unless the first branch is withheld because it
     * would repeat a write. Used only by the function's thread.
     */
    private @Nullable Supplier<RuntimeException> reject;

    /** 0 until the response arrives. */
    private volatile long version;

    /** Whether the outcome can no longer change. */
    private volatile boolean isSettled;

    private Sent(boolean isOtherwise) {
      this.isOtherwise = isOtherwise;
    }

    void executed(boolean held, long at) {
      version = at;
      isSkipped = held == isOtherwise;
      isSettled = true;
    }

    /** Records the end of the future. If the application has completed it, the write goes on. */
    void ended(@Nullable Throwable failure) {
      if (failure instanceof KvException e && e.outcome() == Outcome.NOT_APPLIED) {
        isSkipped = true;
        isRefused = true;
      }
      if (failure instanceof KvException || failure instanceof CancellationException) {
        isSettled = true;
      }
    }

    /** Returns whether to send only the conditions and the other branch, and to {@link #await}. */
    boolean withholds() {
      return reject != null;
    }

    /** Waits for a write that {@link #withholds}. Fails the attempt if its conditions may hold. */
    void await(KvFuture<?> response) {
      try {
        var unused = response.await();
      } catch (KvException e) {
        if (e.outcome() == Outcome.NOT_APPLIED) {
          throw e;
        }
        // Its request ID could resolve as applied, although the withheld branch never ran.
        RuntimeException error = requireNonNull(reject).get();
        error.addSuppressed(e);
        throw error;
      }
      if (!isSkipped) {
        throw requireNonNull(reject).get();
      }
    }
  }

  /**
   * A plain write to something that its attempt had read.
   *
   * @param inBoth whether both branches change the key
   * @param readVersion the store version of the attempt's reads
   * @param hash the hash code of the write's operations on the key
   */
  private record Overwrite(Sent sent, boolean inBoth, long readVersion, int hash) {
    boolean isSkipped() {
      return inBoth ? sent.isRefused : sent.isSkipped;
    }

    boolean mayHaveWritten(long version) {
      return (sent.version == 0 || sent.version == version) && !isSkipped();
    }
  }

  /** The overwrites of the earlier attempts, by a list of one key or of a scan's two bounds. */
  private final Map<List<ByteString>, Deque<Overwrite>> earlier = new HashMap<>();

  /** The overwrites of this attempt, which move to {@link #earlier} when the next one starts. */
  private final Map<List<ByteString>, Deque<Overwrite>> current = new HashMap<>();

  /** The scans to which this attempt has added a key. */
  private final Map<List<ByteString>, Deque<Overwrite>> extended = new HashMap<>();

  private @Nullable Tx tx;
  private @Nullable ReadSet reads;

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

  private void remember(List<ByteString> read, Deque<Overwrite> writes) {
    if (firstApplied(writes) != null) {
      earlier.put(read, writes);
    }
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
    boolean isOtherwise = parts.getWhenList().stream().anyMatch(this::isKnownToFail);
    List<Operation> branch = isOtherwise ? parts.getOtherwiseList() : parts.getThenList();
    var changes = byReadKey(operation.hasTransaction() ? branch : List.of(operation));
    if (changes.isEmpty()) {
      return null;
    }
    var inOtherBranch =
        byReadKey(isOtherwise ? parts.getThenList() : parts.getOtherwiseList()).keySet();
    Sent sent = new Sent(isOtherwise);
    boolean isConditional = !isMapUpdate && parts.getWhenCount() > 0;
    changes.forEach(
        (key, operations) -> {
          String history = isConditional && restores(key, operations) ? null : historyOf(key);
          if (history == null) {
            return;
          }
          if (!isConditional || isOtherwise || inOtherBranch.contains(key)) {
            throw reject(key, history);
          }
          sent.reject = () -> reject(key, history);
        });
    long readVersion = requireNonNull(reads).version();
    changes.forEach(
        (key, operations) ->
            record(
                key,
                new Overwrite(
                    sent, inOtherBranch.contains(key), readVersion, operations.hashCode())));
    return sent;
  }

  /** Knowing more would reject working functions that write in the second branch. */
  private boolean isKnownToFail(Condition condition) {
    ReadSet seen = requireNonNull(reads);
    long version = seen.versionOf(condition.getKey());
    if (!seen.keys().contains(condition.getKey())) {
      return condition.getKind() == Condition.Kind.VERSION_IS
          && condition.getNumber() == 0
          && version != 0;
    }
    Entry entry = seen.get(condition.getKey());
    return switch (condition.getKind()) {
      // A later version may be the current one.
      case VERSION_IS -> condition.getNumber() < version;
      case VERSION_IS_NOT -> condition.getNumber() == version;
      case VALUE_IS -> entry == null || !entry.valueBytes().equals(condition.getValue());
      default -> false;
    };
  }

  /** Groups operations by the keys that they change, and that a get or a scan has covered. */
  private Map<ByteString, List<Operation>> byReadKey(List<Operation> operations) {
    ReadSet seen = requireNonNull(reads);
    Map<ByteString, List<Operation>> byKey = new LinkedHashMap<>();
    for (Operation operation : operations) {
      keysOf(operation)
          .filter(key -> seen.keys().contains(key) || seen.scanOf(key) != null)
          .forEach(key -> byKey.computeIfAbsent(key, unused -> new ArrayList<>()).add(operation));
    }
    return byKey;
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

  /**
   * Returns whether operations only restore what an earlier attempt wrote and another writer has
   * replaced, as the refill of an emptied stock does.
   */
  private boolean restores(ByteString key, List<Operation> operations) {
    Overwrite first = applied(List.of(key));
    if (first == null) {
      return false;
    }
    long version = requireNonNull(reads).versionOf(key);
    Overwrite last = requireNonNull(earlier.get(List.of(key))).getLast();
    if (first.mayHaveWritten(version) || last.mayHaveWritten(version)) {
      return false;
    }
    boolean accumulates =
        operations.stream()
            .map(Operation::getKind)
            .anyMatch(kind -> kind == Operation.Kind.INCREMENT || kind == Operation.Kind.APPEND);
    return version == 0 || (!accumulates && operations.hashCode() == first.hash);
  }

  /** Returns why a write to a key would be a repeat; null if it would be none. */
  private @Nullable String historyOf(ByteString key) {
    ReadSet seen = requireNonNull(reads);
    long version = seen.versionOf(key);
    // If the key is missing, nothing of the earlier write is left, so it may be created again.
    if (version != 0 && applied(List.of(key)) != null) {
      return "That write was sent in an earlier attempt, and is not repeated";
    }
    KeyRange scan = seen.scanOf(key);
    Overwrite inRange = scan == null ? null : applied(List.of(scan.from(), scan.end()));
    // If the key has changed since that attempt, the function reacts to another writer.
    return inRange != null && version <= inRange.readVersion
        ? "An earlier attempt has changed that range too, so this change is not made"
        : null;
  }

  private @Nullable Overwrite applied(List<ByteString> read) {
    Deque<Overwrite> writes = earlier.get(read);
    return writes == null ? null : firstApplied(writes);
  }

  /** Returns the first write that may be applied, and forgets those before it. */
  private static @Nullable Overwrite firstApplied(Deque<Overwrite> writes) {
    while (!writes.isEmpty() && writes.getFirst().isSkipped()) {
      writes.removeFirst();
    }
    return writes.peekFirst();
  }

  private void record(ByteString key, Overwrite write) {
    ReadSet seen = requireNonNull(reads);
    add(current, List.of(key), write);
    KeyRange scan = seen.scanOf(key);
    if (scan != null) {
      add(seen.versionOf(key) == 0 ? extended : current, List.of(scan.from(), scan.end()), write);
    }
  }

  /** Keeps the last write, and the first that was applied or all that may be the first. */
  private static void add(
      Map<List<ByteString>, Deque<Overwrite>> writes, List<ByteString> read, Overwrite write) {
    Deque<Overwrite> candidates = writes.computeIfAbsent(read, unused -> new ArrayDeque<>(1));
    Overwrite first = firstApplied(candidates);
    // The response may arrive meanwhile, so isSkipped is read again, and last.
    if (first != null && first.sent.isSettled && !first.isSkipped() && candidates.size() > 1) {
      candidates.removeLast();
    }
    candidates.addLast(write);
  }

  /** Fails the attempt, and returns the exception to throw. */
  private RuntimeException reject(ByteString key, String history) {
    KeyRange scan = requireNonNull(reads).scanOf(key);
    String message =
        ("the function of transact conflicts with itself: it has read %s, and writes %s outside the"
                + " transaction. %s. To write inside it, use tx or tx.map(map)")
            .formatted(
                scan == null ? TxConflict.describe(key) : TxConflict.describe(scan),
                TxConflict.describe(key),
                history);
    return requireNonNull(tx).fail(new IllegalStateException(message));
  }
}
