package io.ratiskv.statemachine.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.disk.DiskState;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotExport;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.database.DatabaseProvider.Mode;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.statemachine.snapshot.StartingSnapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of the disk engine in a Raft group's directory. They lie beside {@code sm/}, because
 * Ratis replaces that directory when it installs a snapshot.
 *
 * <pre>
 * db/          the database; it appears and disappears atomically
 * db.new/      a database that is being imported
 * db.old/      a database that is being deleted
 * db.corrupt   present once a corruption of db/ was found; describes it
 * </pre>
 *
 * @param group the directory of the Raft group
 * @param steps tracks imports and exports
 */
public record DatabaseDirectory(Path group, LongSteps steps) {
  private static final Logger LOG = LoggerFactory.getLogger(DatabaseDirectory.class);

  /** The cache of a database that is read or written once, in order. */
  private static final long SEQUENTIAL_CACHE_BYTES = 32 << 20;

  public Path path() {
    return group.resolve("db");
  }

  public boolean exists() {
    return Files.isDirectory(path());
  }

  private Path importing() {
    return group.resolve("db.new");
  }

  private Path deleting() {
    return group.resolve("db.old");
  }

  private Path marker() {
    return group.resolve("db.corrupt");
  }

  /** An open database with its state. */
  public record Opened(Database database, DiskState state) implements AutoCloseable {
    @Override
    public void close() {
      database.close();
    }
  }

  /**
   * Opens the database without changing it. Entries may be applied to its state, but not sealed.
   *
   * @throws DamagedSnapshotsException if it is corrupt
   */
  public Opened openReadOnly() throws IOException {
    return open(Mode.READ_ONLY, SEQUENTIAL_CACHE_BYTES, corruption -> {});
  }

  Opened open(Mode mode, long cacheBytes, Consumer<StorageException> onFailure) throws IOException {
    if (Files.exists(marker())) {
      throw damaged(new String(Files.readAllBytes(marker()), UTF_8).strip());
    }
    try {
      Database database = provider().open(path(), mode, cacheBytes, onFailure);
      try {
        return new Opened(database, new DiskState(database));
      } catch (IOException | RuntimeException e) {
        database.close();
        throw e;
      }
    } catch (StorageException e) {
      throw failure(e);
    }
  }

  private DatabaseProvider provider() throws IOException {
    DatabaseProvider provider = DatabaseProvider.find();
    provider.checkPath(group);
    return provider;
  }

  /**
   * Verifies the checksums of all files, including the indexes that an export does not read.
   *
   * @throws StorageException if a file is corrupt or cannot be read
   */
  public void verifyFiles() throws IOException {
    provider().verify(path());
  }

  /**
   * Creates the database from the {@linkplain StartingSnapshot starting snapshot} of another
   * directory, which is not changed, and opens it like {@link #openReadOnly}.
   *
   * @return null if the log needs no snapshot and there is none
   */
  public @Nullable Opened importStarting(Path snapshots, OptionalLong logStart) throws IOException {
    StartingSnapshot found =
        StartingSnapshot.load(
            snapshots,
            logStart,
            file -> {
              importFile(file);
              try (Opened imported = openReadOnly()) {
                return imported.state().loaded();
              }
            });
    return found == null ? null : openReadOnly();
  }

  /**
   * Checks that the log continues the database without a gap. After the loss of its latest
   * metadata, RocksDB opens an older state without any error.
   *
   * @param index the last entry in the database
   * @param logStart the index of the log's first entry; empty if the log is empty
   */
  public void checkLogContinues(long index, OptionalLong logStart)
      throws DamagedSnapshotsException {
    if (index + 1 < logStart.orElse(0)) {
      throw damaged(
          "it ends at index " + index + ", but the log begins at index " + logStart.getAsLong());
    }
  }

  /** Durably makes every later attempt to open this database fail. */
  void markCorrupt(StorageException cause) throws IOException {
    DurableFiles.write(marker(), out -> out.write((cause.getMessage() + "\n").getBytes(UTF_8)));
    DurableFiles.forceDirectory(group);
  }

  /** Converts a failure of the database to a checked exception. */
  public IOException failure(StorageException e) {
    return e.isCorruption()
        ? damaged(String.valueOf(e.getMessage()))
        : new IOException(e.getMessage(), e);
  }

  private DamagedSnapshotsException damaged(String fault) {
    return new DamagedSnapshotsException(
        "the database %s is corrupt: %s. This server's data is unusable: let it rejoin the cluster. %s"
            .formatted(path(), fault, DamagedSnapshotsException.LAST_COPY));
  }

  /**
   * Replaces the database, if there is one, with the contents of a snapshot file.
   *
   * @throws CorruptSnapshotException if the file is corrupt; the database is then unchanged
   */
  void importFile(SnapshotFile file) throws IOException {
    long beginNanos = System.nanoTime();
    long bytes = Files.size(file.file());
    LOG.info("importing {} ({} MiB) into RocksDB", file.file(), bytes >> 20);
    try (InputStream in = steps.read("importing a snapshot", file.file())) {
      SnapshotSummary summary = importNew(file.file().toString(), in);
      file.checkName(summary.term(), summary.index());
      publishNew();
    } finally {
      DurableFiles.deleteTree(importing());
    }
    LOG.info("imported the snapshot in {} ms", (System.nanoTime() - beginNanos) / 1_000_000);
  }

  /** Creates the database of a server that starts from the first entry of the log. */
  void createEmpty() throws IOException {
    ByteArrayOutputStream empty = new ByteArrayOutputStream();
    SnapshotWriter.write(KvState.empty(0, FeatureLevel.PREVIOUS).view(0, -1), empty);
    var _ = importNew("of an empty state", new ByteArrayInputStream(empty.toByteArray()));
    publishNew();
  }

  private SnapshotSummary importNew(String name, InputStream in) throws IOException {
    DurableFiles.deleteTree(importing());
    try (Database database =
        provider().open(importing(), Mode.CREATE, SEQUENTIAL_CACHE_BYTES, e -> {})) {
      return DiskState.importSnapshot(name, in, database);
    } catch (StorageException e) {
      throw new IOException("cannot import the snapshot " + name + ": " + e.getMessage(), e);
    }
  }

  private void publishNew() throws IOException {
    delete();
    Files.move(importing(), path(), StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.forceDirectory(group);
  }

  /**
   * Converts the database to a snapshot file for the memory engine, and then deletes it. Does
   * nothing if there is no database. After a crash, the next call starts again.
   *
   * @param snapshots the snapshot directory
   * @param heapBytes the size of the heap, of which the data may take half
   * @throws IOException if the data is larger; nothing is changed then
   */
  public void convertToFile(Path snapshots, long heapBytes) throws IOException {
    if (exists()) {
      try (Opened opened = openReadOnly()) {
        long dataBytes = opened.state().loaded().state().dataBytes();
        if (dataBytes > heapBytes / 2) {
          throw new IOException(
              ("the database has %s bytes of data, but the memory engine accepts at most half of"
                      + " the heap, %s bytes. Nothing was changed. Keep the rocksdb engine, or"
                      + " raise -Xmx in KV_JAVA_OPTS")
                  .formatted(dataBytes, heapBytes / 2));
        }
        export(opened.state(), snapshots);
      } catch (StorageException e) {
        throw failure(e);
      }
      delete();
    }
    deleteLeftovers();
  }

  private void export(DiskState state, Path snapshots) throws IOException {
    SnapshotReader.Loaded at = state.loaded();
    if (at.index() < 0) {
      return;
    }
    Path file = snapshots.resolve(SnapshotFile.name(at.term(), at.index()));
    LOG.info("exporting {} to {} for the memory engine", path(), file);
    Path partial = group.resolve("tmp").resolve(file.getFileName() + ".partial");
    DurableFiles.createDirectory(group.resolve("tmp"));
    DurableFiles.createDirectory(snapshots);
    try (InputStream export = openExport(state, "exporting the database")) {
      DurableFiles.write(partial, export::transferTo);
      // The database is the only copy until this file has proved intact.
      var _ = steps.verify(partial);
      Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(partial);
    }
    DurableFiles.forceDirectory(snapshots);
  }

  /** Exports a database as a long step with this name. The caller must close the stream. */
  public InputStream openExport(DiskState state, String step) throws IOException {
    SnapshotExport export = state.export();
    SnapshotSummary summary = export.summary();
    return steps.read(step, SnapshotFile.estimateLength(summary.keys(), summary.bytes()), export);
  }

  /** Deletes the database, which must be closed, atomically and durably. */
  void delete() throws IOException {
    DurableFiles.deleteTree(deleting());
    if (exists()) {
      Files.move(path(), deleting(), StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.forceDirectory(group);
    }
    Files.deleteIfExists(marker());
    DurableFiles.deleteTree(deleting());
  }

  /** Deletes what an interrupted import or deletion has left. */
  void deleteLeftovers() throws IOException {
    for (Path leftover : List.of(importing(), deleting())) {
      if (Files.exists(leftover)) {
        DurableFiles.deleteTree(leftover);
      }
    }
  }

  /** Returns the total size of the database's files, in bytes. */
  long bytes() {
    File[] files = path().toFile().listFiles();
    return files == null ? 0 : Arrays.stream(files).mapToLong(File::length).sum();
  }
}
