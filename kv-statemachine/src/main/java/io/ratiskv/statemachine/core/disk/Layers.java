package io.ratiskv.statemachine.core.disk;

import io.ratiskv.protocol.v1.Selector;
import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.disk.RowChange.Below;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.FrozenValues;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeySelection;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.Lookup;
import io.ratiskv.statemachine.core.map.RadixNode;
import io.ratiskv.statemachine.core.map.RadixTree;
import io.ratiskv.statemachine.core.map.RadixWalk;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.map.Values;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The keys and values of a disk engine: a {@link Base} with the last snapshot, and in front of it
 * the changes since, in radix trees. Writes and rollbacks touch only the active tree. A seal
 * freezes that tree, which stays readable until a base that contains it replaces the old base.
 */
final class Layers implements Values {
  private final Gaps gaps = new Gaps();
  private final ScanGaps scanGaps = new ScanGaps(this::passManyChanges);
  private RadixTree active = new RadixTree();
  private RadixNode sealed = LayerView.NO_CHANGES;
  private CachedBase base;

  /** The last row looked up in the lower layers, with its value. Most writes read a key first. */
  private Bytes lastRow = Bytes.EMPTY;

  private @Nullable Value lastBelow;

  /** The prefetched rows of {@link #base}, with null for those that it does not have. */
  private Map<Bytes, byte @Nullable []> fetched = new HashMap<>();

  /** The heap usage of the active tree. Any thread may read this field and the next two. */
  private volatile long activeBytes;

  private volatile long sealedBytes;
  private volatile long evictedBytes;

  Layers(Base base) {
    this.base = new CachedBase(base);
  }

  private LayerView current() {
    return new LayerView(active.root(), sealed, base);
  }

  @Override
  public @Nullable Value get(Bytes key) {
    Bytes row = Rows.data(key);
    return valueOf(row, changeOf(row));
  }

  @Override
  public Lookup lookUp(List<Bytes> keys) {
    return new LayerLookup(current(), base, keys);
  }

  @Override
  public boolean isOnDisk() {
    return true;
  }

  private @Nullable RowChange changeOf(Bytes row) {
    return (RowChange) active.get(row);
  }

  private @Nullable Value valueOf(Bytes row, @Nullable RowChange change) {
    if (change != null) {
      return current().fromActive(row, change);
    }
    if (!row.equals(lastRow)) {
      lastBelow = below(row);
      lastRow = row;
    }
    return lastBelow;
  }

  private @Nullable Value below(Bytes row) {
    if (!fetched.containsKey(row)) {
      return current().below(row);
    }
    byte[] encoded = fetched.get(row);
    return encoded == null ? null : Rows.decode(row, encoded, base);
  }

  /**
   * Reads the keys that the trees do not have, unless an earlier call has read them all. They are
   * kept until the next such read, or the next seal.
   */
  @Override
  public void prefetch(List<Bytes> keys) {
    Set<Bytes> rows = new LinkedHashSet<>();
    for (Bytes key : keys) {
      Bytes row = Rows.data(key);
      if (changeOf(row) == null && RadixTree.get(sealed, row) == null) {
        rows.add(row);
      }
    }
    if (!fetched.keySet().containsAll(rows)) {
      fetched = new HashMap<>();
      Iterator<byte @Nullable []> values =
          base.getAll(rows.stream().map(Bytes::array).toList()).iterator();
      rows.forEach(row -> fetched.put(row, values.next()));
    }
  }

  @Override
  public @Nullable Value put(Bytes key, Value value) {
    return replace(Rows.data(key), value);
  }

  @Override
  public @Nullable Value remove(Bytes key) {
    return replace(Rows.data(key), null);
  }

  private @Nullable Value replace(Bytes row, @Nullable Value now) {
    RowChange change = changeOf(row);
    Value old = valueOf(row, change);
    if (now != null || old != null) {
      set(row, change, now, change == null ? Below.of(old) : change.below);
    }
    return old;
  }

  /** Adds an empty row, which must not exist. Reads nothing from disk. */
  void addRow(Bytes row) {
    RowChange change = changeOf(row);
    set(row, change, Value.EMPTY, change == null ? Below.NOTHING : change.below);
  }

  /** Removes an empty row, which must exist. Reads nothing from disk. */
  void removeRow(Bytes row) {
    RowChange change = changeOf(row);
    set(row, change, null, change == null ? Below.ROW : change.below);
  }

  /** Replaces the change of a row. A row that is added and removed between seals leaves nothing. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes.
  private void set(Bytes row, @Nullable RowChange old, @Nullable Value now, Below below) {
    long growth = old == null ? 0 : -old.heapBytes(row);
    if (now == null && below == Below.NOTHING) {
      active.remove(row);
    } else {
      RowChange change = new RowChange(now, below);
      active.put(row, change);
      growth += change.heapBytes(row);
    }
    activeBytes = activeBytes + growth;
    if (now != null && (old == null || old.now == null)) {
      gaps.split(row, this::hasManyChanges);
      scanGaps.split(row);
    }
  }

  /** Returns whether the trees have so many tombstones in an empty range that it is worth a gap. */
  private boolean hasManyChanges(KeyRange rows) {
    return passManyChanges(rows, false) != null;
  }

  /** See {@link ScanGaps.Tombstones#passMany}. */
  private @Nullable Bytes passManyChanges(KeyRange rows, boolean descending) {
    int needed = GapWalk.MIN_TOMBSTONES / MergedWalk.TREE_TOMBSTONE_WEIGHT;
    for (RadixNode tree : List.of(active.root(), sealed)) {
      for (RadixWalk walk = new RadixWalk(tree, rows, descending); walk.next(); ) {
        if (--needed == 0) {
          return walk.key();
        }
      }
    }
    return null;
  }

  @Override
  public KeyWalk walk(KeyRange range) {
    return walkRows(Rows.data(range));
  }

  /** Starts an ascending iteration over rows of any kind. It is invalid once a row changes. */
  GapWalk walkRows(KeyRange rows) {
    return new GapWalk(current(), gaps, rows);
  }

  /**
   * Returns the rows of a range that were written since the last seal began, in order. Stops at the
   * first tombstone, because only {@link #walkRows} can skip a run of them.
   */
  List<Bytes> unsealedRows(KeyRange range) {
    List<Bytes> rows = new ArrayList<>();
    RadixWalk walk = new RadixWalk(active.root(), range, false);
    while (walk.next() && ((RowChange) walk.value()).now != null) {
      rows.add(walk.key());
    }
    return rows;
  }

  @Override
  public KeySelection select(Bytes prefix, Selector selector, int limit) {
    return WalkSelection.of(this, prefix, selector, limit);
  }

  @Override
  public FrozenValues freeze() {
    RadixNode changes = active.freeze();
    return new ScanView(new LayerView(changes, sealed, base.uncached()), scanGaps.freeze(changes));
  }

  /** Freezes the active tree and returns it. The previous seal must have finished. */
  RadixNode seal() {
    sealed = active.freeze();
    active = new RadixTree();
    sealedBytes = activeBytes;
    activeBytes = 0;
    scanGaps.sealBegun();
    forgetReadRows();
    return sealed;
  }

  /** Finishes a seal, given the base that contains the sealed tree. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes.
  void finishSeal(Base next) {
    base.retire();
    base = new CachedBase(next);
    sealed = LayerView.NO_CHANGES;
    evictedBytes = evictedBytes + sealedBytes;
    sealedBytes = 0;
    scanGaps.sealFinished();
    forgetReadRows();
  }

  private void forgetReadRows() {
    lastRow = Bytes.EMPTY;
    lastBelow = null;
    fetched = new HashMap<>();
  }

  long activeBytes() {
    return activeBytes;
  }

  @Override
  public long heapBytes(long dataBytes) {
    return activeBytes + sealedBytes;
  }

  @Override
  public long evictedBytes() {
    return evictedBytes;
  }
}
