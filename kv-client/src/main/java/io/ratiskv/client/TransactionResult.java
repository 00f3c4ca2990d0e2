package io.ratiskv.client;

import io.ratiskv.protocol.v1.Operation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The result of a transaction. Positions count the executed operations from 0: those before {@link
 * Transaction#otherwise} if the conditions held, and otherwise those after it. Immutable.
 */
public final class TransactionResult {
  private final boolean applied;
  private final long epoch;
  private final long version;
  private final long failedVersion;
  private final @Nullable SelectedKey selected;
  private final List<Long> numbers = new ArrayList<>();
  private final BitSet gets = new BitSet();
  private final List<GetResult> values = new ArrayList<>();

  /**
   * Wraps a protocol result.
   *
   * @param branch the operations of the executed branch, as they were sent
   */
  TransactionResult(
      boolean applied,
      long epoch,
      long version,
      io.ratiskv.protocol.v1.TransactionResult result,
      List<Operation.Kind> branch) {
    this.applied = applied;
    this.epoch = epoch;
    this.version = version;
    this.failedVersion = result.getFailedVersion();
    this.selected = result.hasSelection() ? new SelectedKey(result.getSelection()) : null;
    for (int i = 0; i < result.getNumbersCount(); i++) {
      Operation.Kind kind = i < branch.size() ? branch.get(i) : Operation.Kind.KIND_UNSPECIFIED;
      gets.set(numbers.size(), kind == Operation.Kind.GET);
      numbers.add(result.getNumbers(i));
      if (kind == Operation.Kind.PUT_KEEPING_EXPIRY) {
        // The API gives every put with an expiry two positions, so add the result of a successful
        // expire.
        numbers.add(1L);
      }
    }
    result.getValuesList().forEach(value -> values.add(GetResult.withUnknownExpiry(value)));
  }

  /** Returns whether all conditions held. */
  public boolean applied() {
    return applied;
  }

  /** Returns the version of all keys that the transaction wrote. */
  public long version() {
    return version;
  }

  /**
   * Returns the numeric result of an operation: the value's length in bytes after a put or an
   * append; 1 if a delete or an expire found its key, else 0; the number of keys that a range
   * deletion or the closing of a lease deleted; the new value after an increment; the position for
   * {@code putNext}; the key's version for a get or a selection.
   *
   * @throws IndexOutOfBoundsException if no such operation was executed
   */
  public long number(int position) {
    return numbers.get(position);
  }

  /**
   * Returns the result of the get at a position.
   *
   * @throws IllegalArgumentException if the operation is not a get, or was not executed
   */
  public GetResult value(int position) {
    if (position < 0 || !gets.get(position)) {
      throw new IllegalArgumentException("operation " + position + " is not a get");
    }
    return values.get(gets.get(0, position).cardinality());
  }

  /** Returns the key that the last {@link Transaction#select} found; empty if it found none. */
  public Optional<SelectedKey> selected() {
    return Optional.ofNullable(selected);
  }

  /**
   * Returns the position from which {@link KvClient#watchChanges} reports exactly the changes after
   * this transaction.
   */
  public String watchPosition() {
    return epoch + "-" + version;
  }

  long failedVersion() {
    return failedVersion;
  }

  @Override
  public String toString() {
    return (applied ? "applied" : "not applied") + ", version " + version + ", " + numbers;
  }
}
