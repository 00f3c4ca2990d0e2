package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Groups the writes of one bulk method of a {@link KvMap} into transactions. They are either all
 * puts or all deletions. Not thread-safe.
 */
final class MapBatch implements AutoCloseable {
  /** Each write takes up to three parts of a transaction: a condition, a put and an expiry. */
  private static final int MAX_WRITES = 256;

  private static final int PARTS_PER_WRITE = 3;
  private static final int MAX_BYTES = 512 << 10;

  /**
   * A pending write.
   *
   * @param value null for a deletion
   * @param retry null if the write is unconditional
   */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  private record Write(
      byte[] name, byte @Nullable [] value, long version, @Nullable BooleanSupplier retry) {}

  private final KvClient kv;
  private final Expiry expiry;
  private List<Write> pending = new ArrayList<>();
  private int pendingBytes;
  private boolean hasDeleted;

  MapBatch(KvClient kv, Expiry expiry) {
    this.kv = kv;
    this.expiry = expiry;
  }

  /** Sets a stored key, or deletes it if the value is null. */
  void write(byte[] name, byte @Nullable [] value) {
    add(new Write(name, value, 0, null));
  }

  /**
   * Adds a write like {@link #write}, on condition that the key still has this version.
   *
   * @param retry runs instead if the key has changed, and returns whether it wrote the key
   */
  void writeIf(long version, byte[] name, byte @Nullable [] value, BooleanSupplier retry) {
    add(new Write(name, value, version, retry));
  }

  private void add(Write write) {
    OperationFactory.checkKey(write.name(), "key");
    int bytes = PARTS_PER_WRITE * write.name().length;
    if (write.value() != null) {
      OperationFactory.checkValue(write.value());
      bytes += write.value().length;
    }
    if (pending.size() == MAX_WRITES || pendingBytes + bytes > MAX_BYTES) {
      flush();
    }
    pending.add(write);
    pendingBytes += bytes;
  }

  /** Commits the remaining writes, and returns whether any key was deleted. */
  boolean finish() {
    flush();
    return hasDeleted;
  }

  /** Commits the writes that preceded an exception, as a loop of single writes would have. */
  @Override
  public void close() {
    flush();
  }

  private void flush() {
    List<Write> writes = pending;
    // Clear the pending writes first, so that a failed commit is never repeated.
    pending = new ArrayList<>();
    pendingBytes = 0;
    if (!writes.isEmpty()) {
      commit(writes);
    }
  }

  /** Commits writes, bisecting them on a conflict so that only changed keys are retried singly. */
  private void commit(List<Write> writes) {
    TransactionResult result = kv.commit(transaction(writes));
    boolean deletes = writes.get(0).value() == null;
    if (result.applied()) {
      for (int i = 0; deletes && i < writes.size(); i++) {
        hasDeleted |= result.number(i) == 1;
      }
    } else if (writes.size() == 1) {
      boolean written = requireNonNull(writes.get(0).retry()).getAsBoolean();
      hasDeleted |= deletes && written;
    } else {
      commit(writes.subList(0, writes.size() / 2));
      commit(writes.subList(writes.size() / 2, writes.size()));
    }
  }

  private Transaction transaction(List<Write> writes) {
    Transaction transaction = new Transaction();
    for (Write write : writes) {
      if (write.retry() != null) {
        transaction.when(write.name(), If.version(write.version()));
      }
      if (write.value() == null) {
        transaction.delete(write.name());
      } else if (expiry.equals(Expiry.never())) {
        transaction.put(write.name(), write.value());
      } else {
        transaction.put(write.name(), write.value(), expiry);
      }
    }
    return transaction;
  }
}
