package io.ratiskv.cli.continuous;

import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.disk.DiskState;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.database.DatabaseProvider;
import io.ratiskv.statemachine.database.DatabaseProvider.Mode;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A state to which copied entries are applied. It moves into a temporary database when it outgrows
 * its share of the heap. Its methods and views can throw a {@link StorageException}. Not
 * thread-safe.
 */
public final class ReplayState implements Closeable {
  private static final long CACHE_BYTES = 64 << 20;

  /**
   * Where a state is kept.
   *
   * @param maxHeapBytes the size of the data beyond which it moves to a database
   * @param scratch the directory in which that database is created
   */
  public record Storage(long maxHeapBytes, Path scratch) {}

  private final Storage storage;
  private final LongSteps steps;
  private KvState state = KvState.empty();
  private long term;
  private long index;
  private long millis;
  private @Nullable TemporaryDirectory temporary;
  private @Nullable Database database;
  private @Nullable DiskState disk;

  ReplayState(Storage storage, LongSteps steps) {
    this.storage = storage;
    this.steps = steps;
  }

  /** Loads and verifies a backup. Must be called once, before any entry is applied. */
  void load(Path backup) throws IOException {
    SnapshotReader.Loaded loaded;
    if (SnapshotReader.dataBytes(backup) > storage.maxHeapBytes()) {
      loaded = importFile(backup);
    } else {
      try (InputStream in = steps.read("loading the backup", backup)) {
        loaded = SnapshotReader.read(backup.toString(), in);
      }
    }
    state = loaded.state();
    term = loaded.term();
    index = loaded.index();
  }

  private Path temporary(String name) throws IOException {
    if (temporary == null) {
      temporary = TemporaryDirectory.in(storage.scratch());
    }
    return temporary.path().resolve(name);
  }

  private SnapshotReader.Loaded importFile(Path snapshot) throws IOException {
    DatabaseProvider provider = DatabaseProvider.find();
    Path path = temporary("db");
    provider.checkPath(path);
    try (Database empty = provider.open(path, Mode.CREATE, CACHE_BYTES, failure -> {});
        InputStream in = steps.read("loading the data into RocksDB", snapshot)) {
      var _ = DiskState.importSnapshot(snapshot.toString(), in, empty);
    }
    database = provider.open(path, Mode.READ_WRITE, CACHE_BYTES, failure -> {});
    disk = new DiskState(database);
    return disk.loaded();
  }

  /** Frees heap if necessary. This can replace {@link #state}, and invalidates earlier views. */
  void makeRoom() throws IOException {
    if (disk == null && state.dataBytes() > storage.maxHeapBytes()) {
      Path snapshot = temporary("snapshot");
      DurableFiles.write(snapshot, out -> SnapshotWriter.write(view(), out));
      state = KvState.empty();
      state = importFile(snapshot).state();
      Files.delete(snapshot);
    } else if (disk != null && disk.unsealedBytes() > MemoryShare.UNSEALED_CHANGES.bytes()) {
      DiskState.Seal seal = disk.seal(term, index);
      seal.write();
      seal.finish();
    }
  }

  /**
   * Applies the next entry.
   *
   * @throws IllegalStateException if it needs a newer release, or has another digest than the state
   */
  void apply(CopiedEntry entry, EntryListener listener) {
    if (!entry.data().isEmpty()) {
      state.apply(entry.term(), entry.index(), entry.data().toByteArray(), listener);
      millis = entry.wallMillis();
    }
    term = entry.term();
    index = entry.index();
  }

  KvState state() {
    return state;
  }

  /** Returns the index of the last entry that is completely applied. */
  long index() {
    return index;
  }

  /** Returns the time of that entry; 0 if it has none, or is in the backup. */
  long millis() {
    return millis;
  }

  SnapshotView view() {
    return state.view(term, index);
  }

  @Override
  public void close() throws IOException {
    if (database != null) {
      database.close();
    }
    if (temporary != null) {
      temporary.close();
    }
  }
}
