package io.ratiskv.statemachine.core;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.Selection;
import io.ratiskv.protocol.v1.Selector;
import io.ratiskv.protocol.v1.TransactionResult;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeySelection;
import io.ratiskv.statemachine.core.map.Value;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The transaction that is being executed: its result so far, and the leases that it opened and
 * closed. The {@link Store} rolls back the keys; this class rolls back the leases.
 */
final class OpenTransaction {
  private final Store store;
  private final TransactionResult.Builder result = TransactionResult.newBuilder();
  private final List<Lease> opened = new ArrayList<>();

  /**
   * The leases closed so far. They are removed only on commit, because a rollback reattaches their
   * keys.
   */
  private final Map<Long, Lease> closed = new LinkedHashMap<>();

  private @Nullable Bytes selected;
  private boolean isCutShort;
  private long readBytes;

  OpenTransaction(Store store) {
    this.store = store;
    store.begin();
  }

  TransactionResult.Builder result() {
    return result;
  }

  /** Returns the key that an operation applies to. */
  Bytes keyOf(Operation operation) {
    return operation.getSuffix().isEmpty()
        ? Bytes.copyOf(operation.getKey())
        : Bytes.copyOf(requireNonNull(selected).toByteString().concat(operation.getSuffix()));
  }

  /** Records the result of a GET, and returns the total bytes read so far. */
  long read(@Nullable Value value) {
    ReadResult.Builder read = ReadResult.newBuilder();
    readBytes += value == null ? 0 : value.length();
    if (value != null && readBytes <= Limits.MAX_TRANSACTION_READ_BYTES) {
      read.setFound(true).setValue(value.toByteString()).setVersion(value.version());
    }
    result.addValues(read);
    return readBytes;
  }

  /** Records the result of a SELECT, and returns the version of the key; 0 if there is none. */
  long selected(KeySelection.@Nullable Match match, Selector selector) {
    if (match == null) {
      isCutShort = true;
      result.clearSelection();
      return 0;
    }
    selected = match.key();
    Value value = match.value();
    Selection.Builder selection =
        Selection.newBuilder().setKey(match.key().toByteString()).setVersion(value.version());
    if (value.length() <= selector.getMaxValueBytes()) {
      selection.setValue(value.toByteString());
    }
    result.setSelection(selection);
    return value.version();
  }

  /** Returns whether a SELECT found nothing, so that the remaining operations are skipped. */
  boolean isCutShort() {
    return isCutShort;
  }

  void opened(Lease lease) {
    opened.add(lease);
  }

  /** Deletes the keys of a lease, and returns their number. */
  int close(Lease lease, long version) {
    closed.put(lease.id(), lease);
    return store.deleteKeysOf(lease, version);
  }

  boolean hasClosed(long lease) {
    return closed.containsKey(lease);
  }

  void commit(long version) {
    store.commit();
    closed.values().forEach(lease -> store.end(lease, version));
  }

  void rollBack() {
    store.rollBack();
    opened.forEach(store.expiries()::remove);
  }
}
