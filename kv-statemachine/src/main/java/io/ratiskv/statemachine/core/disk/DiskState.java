package io.ratiskv.statemachine.core.disk;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.SessionTable;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.Store;
import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.RadixNode;
import io.ratiskv.statemachine.core.map.RadixWalk;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotExport;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link KvState} whose latest snapshot is in a {@link Database}. Taking a snapshot is called
 * sealing, and writes only the changes since the last one.
 *
 * <p>The caller must not apply an entry or read the state during {@link #seal} and {@link
 * Seal#finish}.
 */
public final class DiskState {
  private final Database database;
  private final Layers layers;
  private final Store store;
  private final SnapshotReader.Loaded loaded;

  /** The latest snapshot. Guarded by {@code this}. */
  private RevocableBase base;

  /** The base before {@link #base}, kept for long values that watches have not sent yet. */
  private @Nullable RevocableBase previous;

  /** The changes in the history before this position may refer to {@link #previous}. */
  private long previousEnd;

  /** Guarded by {@code this}. */
  private final OldBases old = new OldBases();

  private boolean isSealing;

  /** The number of {@linkplain MetaRow frame} parts in the database. Written by each seal. */
  private volatile int frameParts;

  /**
   * Loads the sessions and the leases from a database.
   *
   * @throws StorageException if the database cannot be read
   */
  public DiskState(Database database) throws IOException {
    this.database = database;
    Base latest = database.base();
    MetaRow meta = MetaRow.read(latest);
    this.frameParts = meta.parts();
    SnapshotView view = meta.view(latest, LayerView.NO_CHANGES);
    SnapshotSummary summary = view.summary();
    this.base = new RevocableBase(latest, dataBytes(summary, meta.sizes()), 0);
    this.layers = new Layers(base);
    this.store = new Store(summary.version(), layers, new DiskExpiryIndex(layers));
    store.restore(view, meta.sizes());
    SessionTable sessions = new SessionTable(summary.lastSession());
    view.sessions().forEach(sessions::add);
    KvState state = new KvState(summary, view.featureLevel(), store, sessions);
    this.loaded = new SnapshotReader.Loaded(summary.term(), summary.index(), state);
  }

  private static long dataBytes(SnapshotSummary summary, Store.ExpiringSizes sizes) {
    return summary.bytes() + KvState.KEY_OVERHEAD_BYTES * summary.keys() + sizes.index();
  }

  /**
   * Fills an empty database from a snapshot, and verifies the snapshot completely. The metadata is
   * written last, so a database cannot be loaded after an incomplete import.
   *
   * @param name the snapshot's file name, for error messages
   * @throws CorruptSnapshotException if the snapshot is corrupt
   */
  public static SnapshotSummary importSnapshot(String name, InputStream in, Database into)
      throws IOException {
    return SnapshotImport.run(name, in, into);
  }

  /** Returns the live state, with the log position at which it was loaded. */
  public SnapshotReader.Loaded loaded() {
    return loaded;
  }

  /** Returns the heap usage of the changes since the last seal began, in bytes. Thread-safe. */
  public long unsealedBytes() {
    return layers.activeBytes();
  }

  /** Starts reading the latest snapshot in the snapshot format. Thread-safe. */
  public SnapshotExport export() throws IOException {
    RevocableBase latest;
    Runnable end;
    synchronized (this) {
      latest = base;
      latest.retain();
      end = latest.beginExport();
    }
    try {
      LayerView values =
          new LayerView(LayerView.NO_CHANGES, LayerView.NO_CHANGES, new SequentialBase(latest));
      return new SnapshotExport(MetaRow.read(latest).view(latest, values), end);
    } catch (IOException | RuntimeException e) {
      end.run();
      throw e;
    } finally {
      latest.release();
    }
  }

  /**
   * What the database must keep, in the bytes of {@link KvState#dataBytes}.
   *
   * @param latestBytes the data in the latest snapshot
   * @param largestOldBytes the data in the largest older snapshot that a reader uses; 0 for none
   * @param pinnedBytes an upper bound on the old data that only readers keep
   */
  public record Kept(long latestBytes, long largestOldBytes, long pinnedBytes) {
    public long largestBytes() {
      return Math.max(latestBytes, largestOldBytes);
    }
  }

  /** Returns what the database must keep, apart from the previous snapshot. Thread-safe. */
  public synchronized Kept kept() {
    return new Kept(base.dataBytes(), old.maxDataBytes(), old.pinnedBytes(oldestOwn()));
  }

  private synchronized RevocableBase oldestOwn() {
    return previous == null ? base : previous;
  }

  /**
   * Revokes the views of scans, reads and exports until the old data that they keep on disk is
   * within a limit. Thread-safe.
   */
  public synchronized void limitPinned(long maxBytes) {
    old.limit(maxBytes, oldestOwn());
  }

  /**
   * Gives up the snapshot before the latest, so that a compaction can drop what the last seal
   * deleted. The history loses the changes that refer to it. The rules of {@link #seal} apply.
   */
  public synchronized void releasePrevious() {
    if (previous != null) {
      store.history().evictStoredBefore(previousEnd);
      old.add(previous);
      previous = null;
    }
  }

  /**
   * Begins a snapshot. The previous seal must have finished.
   *
   * @param term the term of the last applied entry
   * @param index the index of the last applied entry, including Raft's internal entries
   */
  public Seal seal(long term, long index) {
    if (isSealing) {
      throw new IllegalStateException("the previous seal has not finished");
    }
    isSealing = true;
    return new Seal(loaded.state().view(term, index), store.expiringSizes(), layers.seal());
  }

  /** A snapshot in progress. */
  public final class Seal {
    private final SnapshotView view;
    private final Store.ExpiringSizes sizes;
    private final RadixNode changes;
    private final long replacedBytes = store.overwrittenBytes();
    private @Nullable RevocableBase written;

    private Seal(SnapshotView view, Store.ExpiringSizes sizes, RadixNode changes) {
      this.view = view;
      this.sizes = sizes;
      this.changes = changes;
    }

    /**
     * Writes the snapshot atomically and durably. Any thread may call this while entries are
     * applied. It must not be retried after a failure, because appends are not idempotent.
     */
    public void write() throws IOException {
      database.write(batch -> {
        for (RadixWalk all = new RadixWalk(changes, KeyRange.ALL, false); all.next(); ) {
          ((RowChange) all.value()).addTo(batch, all.key());
        }
        int oldParts = frameParts;
        frameParts = MetaRow.addTo(batch, view, sizes, oldParts);
      });
      written = new RevocableBase(database.base(), dataBytes(view.summary(), sizes), replacedBytes);
    }

    /** Replaces the sealed changes on the heap with the snapshot that {@link #write} wrote. */
    public void finish() {
      switchTo(requireNonNull(written));
    }
  }

  private synchronized void switchTo(RevocableBase next) {
    releasePrevious();
    previous = base;
    previousEnd = store.history().end();
    store.history().replaced(base);
    base = next;
    layers.finishSeal(next);
    isSealing = false;
  }
}
