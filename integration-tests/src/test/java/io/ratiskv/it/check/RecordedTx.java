package io.ratiskv.it.check;

import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Tx;
import io.ratiskv.it.check.TransactionHistory.Cell;
import io.ratiskv.it.check.TransactionHistory.Seen;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One attempt of {@code transact}, which records what its function reads and writes. The function
 * must not read what it has written, and no key may be a prefix of another.
 */
public final class RecordedTx {
  private final Tx tx;
  final List<Seen> seen = new ArrayList<>();
  final Transaction writes = new Transaction();

  RecordedTx(Tx tx) {
    this.tx = tx;
  }

  public String get(String key, String otherwise) {
    GetResult result = tx.get(key);
    Cell cell = new Cell(result.valueAsString(otherwise), result.version());
    seen.add(new Seen(key, result.found() ? Map.of(key, cell) : Map.of()));
    return cell.value();
  }

  public Map<String, Cell> scan(String prefix) {
    Map<String, Cell> cells = new TreeMap<>();
    for (Entry entry : tx.scan(KeyRange.prefix(prefix))) {
      cells.put(entry.keyAsString(), new Cell(entry.valueAsString(), entry.version()));
    }
    seen.add(new Seen(prefix, cells));
    return cells;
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
