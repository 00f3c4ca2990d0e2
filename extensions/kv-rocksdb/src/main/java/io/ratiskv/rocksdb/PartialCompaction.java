package io.ratiskv.rocksdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;

/**
 * A compaction of known size, for a disk that has no space for those that RocksDB would choose. The
 * files of level 0 span most keys, so they are first cut into small files of level 1, which RocksDB
 * leaves empty. Each of those overlaps little of the next level.
 *
 * @param files the files that move down
 * @param level the level that they are merged into
 * @param bytes the size of the files, and of those in {@code level} that they overlap
 */
record PartialCompaction(List<SstFileMetaData> files, int level, long bytes) {
  /** Output files are this much smaller than the limit, so that their own compactions fit too. */
  private static final int FILES_PER_LIMIT = 32;

  private static final long MIN_FILE_BYTES = 1 << 20;

  /** Returns the compaction within the limit that moves the most data for its size. */
  static Optional<PartialCompaction> pick(List<LevelMetaData> levels, long maxBytes) {
    if (levels.stream()
        .flatMap(level -> level.files().stream())
        .anyMatch(SstFileMetaData::beingCompacted)) {
      return Optional.empty();
    }
    List<PartialCompaction> candidates = new ArrayList<>();
    List<SstFileMetaData> newestFirst = levels.get(0).files();
    // The newest file stays: the previous base still needs the rows that it replaces.
    for (int from = 1; from < newestFirst.size(); from++) {
      candidates.add(of(newestFirst.subList(from, newestFirst.size()), levels.get(1)));
    }
    LevelMetaData below = levels.getLast();
    for (int i = levels.size() - 2; i > 0; i--) {
      for (SstFileMetaData file : levels.get(i).files()) {
        candidates.add(of(List.of(file), below));
      }
      below = levels.get(i).files().isEmpty() ? below : levels.get(i);
    }
    return candidates.stream()
        .filter(each -> each.bytes <= maxBytes)
        .max(Comparator.comparingDouble(each -> (double) size(each.files) / each.bytes));
  }

  private static PartialCompaction of(List<SstFileMetaData> files, LevelMetaData into) {
    byte[] first =
        files.stream().map(SstFileMetaData::smallestKey).min(Arrays::compareUnsigned).orElseThrow();
    byte[] last =
        files.stream().map(SstFileMetaData::largestKey).max(Arrays::compareUnsigned).orElseThrow();
    List<SstFileMetaData> overlapped =
        into.files().stream()
            .filter(file -> Arrays.compareUnsigned(file.largestKey(), first) >= 0)
            .filter(file -> Arrays.compareUnsigned(file.smallestKey(), last) <= 0)
            .toList();
    return new PartialCompaction(files, into.level(), size(files) + size(overlapped));
  }

  private static long size(List<SstFileMetaData> files) {
    return files.stream().mapToLong(SstFileMetaData::size).sum();
  }

  /** Runs the compaction. RocksDB adds the overlapped files itself. */
  void run(RocksDB db, CompressionType compression, long maxBytes) throws RocksDBException {
    try (CompactionOptions options = new CompactionOptions()) {
      options
          .setCompression(compression)
          .setOutputFileSizeLimit(Math.max(MIN_FILE_BYTES, maxBytes / FILES_PER_LIMIT));
      List<String> names = files.stream().map(SstFileMetaData::fileName).toList();
      db.compactFiles(options, names, level, 0, null);
    }
  }
}
