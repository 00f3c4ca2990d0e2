package io.ratiskv.it.check;

import io.ratiskv.client.Transaction;
import io.ratiskv.client.Tx;

/**
 * One attempt of {@code transact}, which records what its function reads and writes. The function
 * must not read what it has written.
 */
public final class RecordedTx extends RecordedView {
  private final Tx tx;
  final Transaction writes = new Transaction();

  RecordedTx(Tx tx) {
    super(tx);
    this.tx = tx;
  }

  public void put(String key, String value) {
    tx.put(key, value);
    writes.put(key, value);
  }

  public void append(String key, String value) {
    tx.append(key, value);
    writes.append(key, value);
  }

  public void increment(String key, long delta) {
    tx.increment(key, delta);
    writes.increment(key, delta);
  }

  public void delete(String key) {
    tx.delete(key);
    writes.delete(key);
  }
}
