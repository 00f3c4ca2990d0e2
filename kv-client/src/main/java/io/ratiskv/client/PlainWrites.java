package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Detects a function that conflicts with itself, because it changes what it has read with a plain
 * call instead of its {@link Tx}. Doing so once is legitimate, for example to create a default
 * value. Not thread-safe.
 */
final class PlainWrites {
  /** The keys, and the bounds of scans, that earlier attempts have overwritten, and this one. */
  private final Set<List<ByteString>> earlier = new HashSet<>();

  private final Set<List<ByteString>> current = new HashSet<>();

  /** The scans to which this attempt has added a key. */
  private final Set<List<ByteString>> extended = new HashSet<>();

  private @Nullable Tx tx;
  private @Nullable ReadSet reads;

  void startAttempt(Tx newTx, ReadSet newReads) {
    earlier.addAll(current);
    current.clear();
    // A function that has not reached its end may have more defaults to create.
    if (tx != null && tx.conflict() == null) {
      earlier.addAll(extended);
    }
    extended.clear();
    tx = newTx;
    reads = newReads;
  }

  /**
   * Throws, and fails the attempt, if an operation overwrites the same read as in an earlier one.
   */
  void check(Operation operation) {
    switch (operation.getKind()) {
      case TRANSACTION -> {
        Transaction parts = operation.getTransaction();
        boolean fails = parts.getWhenList().stream().anyMatch(this::isKnownToFail);
        (fails ? parts.getOtherwiseList() : parts.getThenList()).forEach(this::check);
      }
      case PUT, PUT_KEEPING_EXPIRY, APPEND, INCREMENT -> overwrites(operation.getKey());
      case DELETE -> deletes(KeyRange.only(operation.getKey().toByteArray()));
      case DELETE_RANGE -> deletes(new KeyRange(operation.getKey(), operation.getEnd()));
      default -> {
        // The other operations change no version.
      }
    }
  }

  private void deletes(KeyRange range) {
    requireNonNull(reads).existingIn(range).forEach(this::overwrites);
  }

  private boolean wasFound(ByteString key) {
    return requireNonNull(reads).existingIn(KeyRange.only(key.toByteArray())).findAny().isPresent();
  }

  private boolean isKnownToFail(Condition condition) {
    ReadSet seen = requireNonNull(reads);
    if (!seen.keys().contains(condition.getKey())) {
      return condition.getKind() == Condition.Kind.VERSION_IS
          && condition.getNumber() == 0
          && wasFound(condition.getKey());
    }
    Entry entry = seen.get(condition.getKey());
    long version = entry == null ? 0 : entry.version();
    return switch (condition.getKind()) {
      // A later version may be the current one.
      case VERSION_IS -> condition.getNumber() < version;
      case VERSION_IS_NOT -> condition.getNumber() == version;
      case VALUE_IS -> entry == null || !entry.valueBytes().equals(condition.getValue());
      default -> false;
    };
  }

  private void overwrites(ByteString key) {
    ReadSet seen = requireNonNull(reads);
    KeyRange scan = seen.scanOf(key);
    if (scan == null && !seen.keys().contains(key)) {
      return;
    }
    List<ByteString> read = scan == null ? List.of(key) : List.of(scan.from(), scan.end());
    if (earlier.contains(read) || earlier.contains(List.of(key))) {
      throw requireNonNull(tx)
          .fail(
              new IllegalStateException(
                  "the function of transact conflicts with itself: it has read "
                      + (scan == null ? TxConflict.describe(key) : TxConflict.describe(scan))
                      + ", and writes "
                      + TxConflict.describe(key)
                      + " outside the transaction. That write was sent in an earlier attempt, and"
                      + " is not repeated. Write with tx or tx.map(map) instead"));
    }
    current.add(List.of(key));
    if (scan != null) {
      (wasFound(key) ? current : extended).add(read);
    }
  }
}
