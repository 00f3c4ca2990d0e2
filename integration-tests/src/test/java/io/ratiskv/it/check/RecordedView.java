package io.ratiskv.it.check;

import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.ReadView;
import io.ratiskv.it.check.TransactionHistory.Cell;
import io.ratiskv.it.check.TransactionHistory.Seen;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Records what one run of a function reads. No key may be a prefix of another. */
public class RecordedView {
  private final ReadView view;
  final List<Seen> seen = new ArrayList<>();

  /** The results of counts, by prefix. */
  final List<Map.Entry<String, Long>> counts = new ArrayList<>();

  RecordedView(ReadView view) {
    this.view = view;
  }

  public String get(String key, String otherwise) {
    GetResult result = view.get(key);
    Cell cell = new Cell(result.valueAsString(otherwise), result.version());
    seen.add(new Seen(key, result.found() ? Map.of(key, cell) : Map.of()));
    return cell.value();
  }

  public Map<String, Cell> scan(String prefix) {
    Map<String, Cell> cells = new TreeMap<>();
    for (Entry entry : view.scan(KeyRange.prefix(prefix))) {
      cells.put(entry.keyAsString(), new Cell(entry.valueAsString(), entry.version()));
    }
    seen.add(new Seen(prefix, cells));
    return cells;
  }

  public void count(String prefix) {
    counts.add(Map.entry(prefix, view.count(KeyRange.prefix(prefix))));
  }
}
