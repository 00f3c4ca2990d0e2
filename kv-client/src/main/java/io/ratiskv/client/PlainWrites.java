package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Overwrites.Overwrite;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
 * and otherwise the first. It counts until it is known not to be applied. For a key that both
 * branches change, either branch counts. A write that repeats one is rejected. If that depends on
 * its conditions, it is sent with an empty first branch, so that the servers decide atomically.
 */
final class PlainWrites {
  private enum State {
    PENDING,
    /** The branch that counts was applied, or that will never be known. */
    MAY_BE_APPLIED,
    OTHER_BRANCH_APPLIED,
    /** Neither branch was applied. */
    REFUSED
  }

  /** The outcome of a plain write. Any thread may record it. */
  static final class Sent {
    /** Whether the branch that counts is the one for failed conditions. */
    private final boolean isOtherwise;

    private volatile State state = State.PENDING;

    /**
     * Fails the attempt, and returns the error. Null unless the first branch is withheld because it
     * would repeat a write. Used only by the function's thread.
     */
    private @Nullable Supplier<RuntimeException> reject;

    /** 0 until the response arrives. */
    private volatile long version;

    private Sent(boolean isOtherwise) {
      this.isOtherwise = isOtherwise;
    }

    void executed(boolean held, long at) {
      version = at;
      state = held == isOtherwise ? State.OTHER_BRANCH_APPLIED : State.MAY_BE_APPLIED;
    }

    /** Records the end of the future. If the application has completed it, the write continues. */
    void ended(@Nullable Throwable failure) {
      if (failure instanceof KvException e && e.outcome() == Outcome.NOT_APPLIED) {
        state = State.REFUSED;
      } else if (failure instanceof KvException || failure instanceof CancellationException) {
        state = State.MAY_BE_APPLIED;
      }
    }

    boolean isPending() {
      return state == State.PENDING;
    }

    /** Returns whether the branch that counts is known not to be applied. */
    boolean isSkipped() {
      return state == State.OTHER_BRANCH_APPLIED || isRefused();
    }

    boolean isRefused() {
      return state == State.REFUSED;
    }

    boolean mayHaveVersion(long candidate) {
      return version == 0 || version == candidate;
    }

    /** Returns whether to send only the conditions and the other branch, and to {@link #await}. */
    boolean withholds() {
      return reject != null;
    }

    /** Waits for a write that {@link #withholds}. Fails the attempt if its conditions may hold. */
    void await(KvFuture<?> response) {
      try {
        var _ = response.await();
      } catch (KvException e) {
        if (e.outcome() == Outcome.NOT_APPLIED) {
          throw e;
        }
        // Its request ID could resolve as applied, although the withheld branch never ran.
        RuntimeException error = requireNonNull(reject).get();
        error.addSuppressed(e);
        throw error;
      }
      if (!isSkipped()) {
        throw requireNonNull(reject).get();
      }
    }
  }

  /** The overwrites of the earlier attempts, by a list of one key or of a scan's two bounds. */
  private final Map<List<ByteString>, Overwrites> earlier = new HashMap<>();

  /** The overwrites of this attempt, which move to {@link #earlier} when the next one starts. */
  private final Map<List<ByteString>, Overwrites> current = new HashMap<>();

  /** The scans to which this attempt has added a key. */
  private final Map<List<ByteString>, Overwrites> extended = new HashMap<>();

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

  private void remember(List<ByteString> read, Overwrites writes) {
    if (writes.first() != null) {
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
    List<Operation> counted = operation.hasTransaction() ? branch : List.of(operation);
    var changes = byReadKey(counted);
    if (changes.isEmpty()) {
      return null;
    }
    var inOtherBranch =
        byReadKey(isOtherwise ? parts.getThenList() : parts.getOtherwiseList()).keySet();
    Sent sent = new Sent(isOtherwise);
    boolean isConditional = !isMapUpdate && parts.getWhenCount() > 0;
    Set<ByteString> addedTo = keysAddedTo(counted);
    changes.forEach((key, operations) -> {
      boolean inBoth = inOtherBranch.contains(key);
      boolean isGone =
          !inBoth
              && requireNonNull(reads).versionOf(key) == 0
              && addedTo.stream().allMatch(key::equals);
      boolean mayRestore = isConditional && !inBoth && (isGone || addedTo.isEmpty());
      String history = mayRestore && restores(key, operations) ? null : historyOf(key, isGone);
      if (history == null) {
        return;
      }
      if (!isConditional || isOtherwise || inBoth) {
        throw reject(key, history);
      }
      sent.reject = () -> reject(key, history);
    });
    long readVersion = requireNonNull(reads).version();
    changes.forEach((key, operations) ->
        record(
            key,
            new Overwrite(sent, inOtherBranch.contains(key), readVersion, operations.hashCode())));
    return sent;
  }

  /** Returns the keys on which a repeat of these operations would have a second effect. */
  private static Set<ByteString> keysAddedTo(List<Operation> operations) {
    Set<ByteString> keys = new HashSet<>();
    for (Operation operation : operations) {
      Operation.Kind kind = operation.getKind();
      if (kind == Operation.Kind.INCREMENT || kind == Operation.Kind.APPEND) {
        keys.add(operation.getKey());
      }
    }
    return keys;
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
          .forEach(key -> byKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(operation));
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
    Overwrite last = requireNonNull(earlier.get(List.of(key))).last();
    if (first.mayHaveWritten(version) || (last != null && last.mayHaveWritten(version))) {
      return false;
    }
    return version == 0 || operations.hashCode() == first.hash();
  }

  /**
   * Returns why a write to a key would be a repeat; null if it would be none.
   *
   * @param isGone whether the key is missing, and the write changes it in one branch and adds to no
   *     other key, so that nothing of an earlier write is left
   */
  private @Nullable String historyOf(ByteString key, boolean isGone) {
    ReadSet seen = requireNonNull(reads);
    long version = seen.versionOf(key);
    if (!isGone && applied(List.of(key)) != null) {
      return "That write was sent in an earlier attempt, and is not repeated";
    }
    KeyRange scan = seen.scanOf(key);
    Overwrite inRange = scan == null ? null : applied(List.of(scan.from(), scan.end()));
    // If the key has changed since that attempt, the function reacts to another writer.
    return inRange != null && version <= inRange.readVersion()
        ? "An earlier attempt has changed that range too, so this change is not made"
        : null;
  }

  private @Nullable Overwrite applied(List<ByteString> read) {
    Overwrites writes = earlier.get(read);
    return writes == null ? null : writes.first();
  }

  private void record(ByteString key, Overwrite write) {
    ReadSet seen = requireNonNull(reads);
    add(current, List.of(key), write);
    KeyRange scan = seen.scanOf(key);
    if (scan != null) {
      add(seen.versionOf(key) == 0 ? extended : current, List.of(scan.from(), scan.end()), write);
    }
  }

  private static void add(
      Map<List<ByteString>, Overwrites> writes, List<ByteString> read, Overwrite write) {
    writes.computeIfAbsent(read, _ -> new Overwrites()).add(write);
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
