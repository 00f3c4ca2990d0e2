package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Detects a function that conflicts with itself, because it changes what it has read with a plain
 * call instead of its {@link Tx}. Doing so once is legitimate, for example to create a default
 * value. Not thread-safe.
 */
final class PlainWrites {
  /** Descriptions of the reads that earlier attempts have overwritten, and that this one has. */
  private final Set<String> earlier = new HashSet<>();

  private final Set<String> current = new HashSet<>();
  private @Nullable Tx tx;
  private @Nullable ReadSet reads;

  void startAttempt(Tx newTx, ReadSet newReads) {
    earlier.addAll(current);
    current.clear();
    tx = newTx;
    reads = newReads;
  }

  /**
   * Throws, and fails the attempt, if an operation overwrites the same read as in an earlier one.
   */
  void check(Operation operation) {
    ReadSet seen = requireNonNull(reads);
    switch (operation.getKind()) {
      case TRANSACTION -> {
        Transaction parts = operation.getTransaction();
        boolean fails = parts.getWhenList().stream().anyMatch(this::isKnownToFail);
        (fails ? parts.getOtherwiseList() : parts.getThenList()).forEach(this::check);
      }
      case PUT, PUT_KEEPING_EXPIRY, APPEND, INCREMENT ->
          overwrites(operation, seen.describeReadOf(operation.getKey()));
      case DELETE -> deletes(operation, KeyRange.only(operation.getKey().toByteArray()));
      case DELETE_RANGE -> deletes(operation, new KeyRange(operation.getKey(), operation.getEnd()));
      default -> {
        // The other operations change no version.
      }
    }
  }

  private void deletes(Operation operation, KeyRange range) {
    ReadSet seen = requireNonNull(reads);
    seen.existingIn(range).forEach(key -> overwrites(operation, seen.describeReadOf(key)));
  }

  private boolean isKnownToFail(Condition condition) {
    ReadSet seen = requireNonNull(reads);
    if (!seen.keys().contains(condition.getKey())) {
      return condition.getKind() == Condition.Kind.VERSION_IS
          && condition.getNumber() == 0
          && seen.existingIn(KeyRange.only(condition.getKey().toByteArray())).findAny().isPresent();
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

  private void overwrites(Operation operation, @Nullable String read) {
    if (read == null) {
      return;
    }
    if (earlier.contains(read)) {
      throw requireNonNull(tx)
          .fail(
              new IllegalStateException(
                  "the function of transact conflicts with itself: it has read "
                      + read
                      + ", and writes "
                      + TxConflict.describe(operation.getKey())
                      + " outside the transaction. That write was sent in an earlier attempt, and"
                      + " is not repeated. Write with tx or tx.map(map) instead"));
    }
    current.add(read);
  }
}
