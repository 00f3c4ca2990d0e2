package io.ratiskv.rocksdb;

import io.ratiskv.statemachine.core.database.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;

/**
 * Checks the table files of an open database. RocksDB opens most of them only when they are read,
 * and then reports a missing one as an ordinary I/O error. Thread-safe.
 */
final class TableFiles {
  private final Path directory;
  private final RocksDB db;
  private final NativeGuard guard;

  TableFiles(Path directory, RocksDB db, NativeGuard guard) {
    this.directory = directory;
    this.db = db;
    this.guard = guard;
  }

  /** Reads every block of every table file, and verifies its checksum. */
  void verify() {
    guard.run(db::verifyChecksum);
  }

  /** Returns a corruption if a table file is missing or truncated. Reads no file. */
  Optional<StorageException> findLoss() {
    for (Map.Entry<Path, Long> file : live().entrySet()) {
      Optional<String> fault = fault(file.getKey(), file.getValue());
      // A compaction may have replaced the file since it was listed.
      if (fault.isPresent() && live().containsKey(file.getKey())) {
        return Optional.of(new StorageException(fault.get(), true, null));
      }
    }
    return Optional.empty();
  }

  /** Returns the cause of a failure if it is a lost file, or adds the remedy for a read error. */
  StorageException explain(StorageException failure) {
    if (failure.isCorruption()) {
      return failure;
    }
    try {
      String message = String.valueOf(failure.getMessage());
      if (live().keySet().stream().noneMatch(file -> message.contains(file.toString()))) {
        return failure;
      }
      String remedy =
          ". If the file stays unreadable, replace the disk and let this server rejoin the cluster";
      return findLoss().orElseGet(() -> new StorageException(message + remedy, false, failure));
    } catch (StorageException closed) {
      return failure;
    }
  }

  /** Returns the length of each file that the database consists of, by path. */
  private Map<Path, Long> live() {
    return guard.call(db::getLiveFilesMetaData).stream()
        .collect(
            Collectors.toMap(
                file -> directory.resolve(Path.of(file.fileName()).getFileName()),
                LiveFileMetaData::size,
                Math::min));
  }

  private static Optional<String> fault(Path file, long expected) {
    try {
      long found = Files.size(file);
      return found == expected
          ? Optional.empty()
          : Optional.of("the file %s has %s bytes instead of %s".formatted(file, found, expected));
    } catch (NoSuchFileException e) {
      return Optional.of("the file " + file + " is missing");
    } catch (IOException e) {
      // This proves no loss. A read of the file reports the error.
      return Optional.empty();
    }
  }
}
