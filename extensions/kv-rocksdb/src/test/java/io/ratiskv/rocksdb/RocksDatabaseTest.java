package io.ratiskv.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.database.DatabaseProvider;
import io.ratiskv.statemachine.database.DatabaseProvider.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

class RocksDatabaseTest {
  private final List<StorageException> corruptions = new ArrayList<>();

  @TempDir Path directory;

  private Database open(Mode mode) throws IOException {
    return DatabaseProvider.find().open(directory, mode, 1 << 20, corruptions::add);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static byte[] row(int number) {
    return bytes("r%05d".formatted(number));
  }

  private static List<String> rows(Base base, String from, String end, boolean descending) {
    List<String> rows = new ArrayList<>();
    try (Base.Cursor cursor = base.cursor(bytes(from), bytes(end), descending)) {
      while (cursor.next()) {
        rows.add(new String(cursor.row(), UTF_8) + "=" + new String(cursor.value(), UTF_8));
      }
    }
    return rows;
  }

  @Test
  void aBaseIgnoresLaterWritesAndWritesSurviveAReopening() throws IOException {
    try (Database database = open(Mode.CREATE)) {
      database.write(
          batch -> List.of("a", "b", "c", "d").forEach(k -> batch.put(bytes(k), bytes("1"))));
      Base before = database.base();
      database.write(batch -> {
        batch.append(bytes("b"), bytes("2"));
        batch.delete(bytes("c"));
      });

      assertThat(rows(before, "b", "d", false)).containsExactly("b=1", "c=1");
      assertThat(rows(before, "b", "d", true)).containsExactly("c=1", "b=1");
      assertThat(before.get(bytes("c"))).isEqualTo(bytes("1"));
    }
    for (Mode mode : List.of(Mode.READ_ONLY, Mode.READ_WRITE)) {
      try (Database database = open(mode)) {
        assertThat(rows(database.base(), "a", "z", false)).containsExactly("a=1", "b=12", "d=1");
        assertThat(database.base().get(bytes("c"))).isNull();
      }
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void theExtractedLibraryIsDeletedOnceItIsLoaded() throws IOException {
    var _ = DatabaseProvider.find();

    assertThat(Files.readAllLines(Path.of("/proc/self/maps")))
        .filteredOn(line -> line.contains("librocksdbjni") && line.contains(".so"))
        .isNotEmpty()
        .allMatch(line -> line.endsWith("(deleted)"));
  }

  @Test
  void loadersAndCursorsKeepRowsAndValuesOfAnyLength() throws IOException {
    List<Integer> lengths = List.of(1, 511, 512, 513, 5_000);
    List<String> expected = new ArrayList<>();
    try (Database database = open(Mode.CREATE);
        Database.Loader loader = database.loader()) {
      for (int valueLength : List.of(0, 511, 512, 513, 5_000)) {
        char first = (char) ('a' + expected.size() / lengths.size());
        for (int rowLength : lengths) {
          String row = first + "r".repeat(rowLength - 1);
          String value = Character.toString('A' + expected.size()).repeat(valueLength);
          loader.add(bytes(row), bytes(value));
          expected.add(row + "=" + value);
        }
      }
      loader.finish();

      assertThat(rows(database.base(), "a", "z", false)).isEqualTo(expected);
    }
  }

  @Test
  void aLoaderCanContinueAfterEachFile() throws IOException {
    try (Database database = open(Mode.CREATE);
        Database.Loader loader = database.loader()) {
      for (String key : List.of("a", "b")) {
        loader.add(bytes(key), bytes("1"));
        loader.finish();
      }
      assertThat(rows(database.base(), "a", "z", false)).containsExactly("a=1", "b=1");
    }
  }

  @Test
  void aCursorCountsTheTombstonesThatItPasses() throws IOException {
    try (Database database = open(Mode.CREATE)) {
      database.write(batch -> IntStream.range(0, 102).forEach(i -> batch.put(row(i), row(i))));
      // Keeps a compaction from dropping the tombstones.
      var _ = database.base();
      database.write(batch -> IntStream.range(0, 100).forEach(i -> batch.delete(row(i))));

      try (Base.Cursor cursor = database.base().cursor(row(0), row(200), false)) {
        assertThat(cursor.next()).isTrue();
        assertThat(cursor.tombstones()).isGreaterThanOrEqualTo(100);
        assertThat(cursor.next()).isTrue();
        assertThat(cursor.tombstones()).isZero();
      }
    }
  }

  @Test
  void anEmptyRangeEndsAtTheNextRowOfItsBaseAndIsNotFollowedThroughManyTombstones()
      throws IOException {
    int last = 2 * RocksBase.MAX_SKIPPED_ROWS;
    try (Database database = open(Mode.CREATE)) {
      database.write(
          batch -> IntStream.rangeClosed(0, last).forEach(i -> batch.put(row(i), row(i))));
      Base before = database.base();
      database.write(batch -> IntStream.range(0, last).forEach(i -> batch.delete(row(i))));
      Base after = database.base();

      assertThat(before.emptyUntil(bytes("a"), bytes("z"))).isEqualTo(row(0));
      assertThat(before.emptyUntil(bytes("a"), bytes("b"))).isEqualTo(bytes("b"));
      assertThat(before.emptyUntil(row(last - 10), bytes("z"))).isEqualTo(row(last - 10));
      assertThat(after.emptyUntil(row(last - 10), bytes("z"))).isEqualTo(row(last));
      assertThat(after.emptyUntil(bytes("a"), bytes("z"))).isEqualTo(bytes("a"));
      assertThat(corruptions).isEmpty();
    }
  }

  @Test
  void aFlippedBitFailsGetsAndCursorsInsteadOfHidingRows() throws IOException {
    int count = 1_000;
    Random random = new Random(1);
    try (Database database = open(Mode.CREATE)) {
      database.write(batch -> {
        for (int i = 0; i < count; i++) {
          byte[] value = new byte[100];
          random.nextBytes(value);
          batch.put(row(i), value);
        }
      });
    }
    try (Stream<Path> files = Files.list(directory)) {
      Path table = files.filter(file -> file.toString().endsWith(".sst")).findAny().orElseThrow();
      byte[] content = Files.readAllBytes(table);
      content[content.length / 2] ^= 1;
      Files.write(table, content);
    }

    try (Database database = open(Mode.READ_WRITE)) {
      Base base = database.base();
      assertThatThrownBy(() -> rows(base, "a", "z", false)).isInstanceOf(StorageException.class);
      assertThatThrownBy(() ->
              IntStream.range(0, count).forEach(i -> assertThat(base.get(row(i))).hasSize(100)))
          .isInstanceOf(StorageException.class);
      assertThatThrownBy(
              () -> IntStream.range(0, count).forEach(i -> base.emptyUntil(row(i), bytes("z"))))
          .isInstanceOf(StorageException.class);
      assertThat(corruptions).hasSize(3).allMatch(StorageException::isCorruption);
    }
  }

  @Test
  void closingDuringScansFailsThemWithoutACrash() throws Exception {
    Database database = open(Mode.CREATE);
    database.write(batch -> IntStream.range(0, 100).forEach(i -> batch.put(row(i), row(i))));
    CountDownLatch scanned = new CountDownLatch(200);
    List<FutureTask<Void>> scans = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      scans.add(
          new FutureTask<>(() -> {
            while (true) {
              Base base = database.base();
              assertThat(rows(base, "a", "z", false)).hasSize(100);
              base.release();
              scanned.countDown();
            }
          }));
      new Thread(scans.get(i)).start();
    }
    scanned.await();

    database.close();

    for (FutureTask<Void> scan : scans) {
      assertThatThrownBy(scan::get).cause().hasMessageEndingWith("is closed");
    }
  }

  @Test
  void readsFailAfterTheirBaseIsReleasedOrTheirDatabaseIsClosed() throws IOException {
    Database database = open(Mode.CREATE);
    database.write(batch -> IntStream.range(0, 3).forEach(i -> batch.put(row(i), row(i))));
    Base released = database.base();
    released.release();
    assertThatThrownBy(() -> released.get(row(0))).isInstanceOf(StorageException.class);
    Base base = database.base();
    Base.Cursor cursor = base.cursor(row(0), row(3), false);
    assertThat(cursor.next()).isTrue();

    database.close();

    assertThatThrownBy(cursor::next).hasMessageEndingWith("is closed");
    assertThatThrownBy(() -> base.get(row(0))).hasMessageEndingWith("is closed");
    cursor.close();
    base.release();
    database.close();
    assertThat(corruptions).isEmpty();
  }

  @Test
  void theCountersShowWhetherABlockCameFromTheCache() throws IOException {
    try (Database database = open(Mode.CREATE)) {
      database.write(batch -> batch.put(row(1), bytes("1")));
      Base base = database.base();
      Database.Counters before = database.counters();

      for (int i = 0; i < 3; i++) {
        assertThat(base.get(row(1))).isEqualTo(bytes("1"));
      }

      assertThat(database.counters())
          .isEqualTo(new Database.Counters(before.cacheHits() + 2, before.cacheMisses() + 1, 0));
    }
  }

  @Test
  void anIoErrorIsReportedLikeACorruptionButIsNotOne() {
    NativeGuard guard = new NativeGuard(directory, corruptions::add);
    Status failed = new Status(Status.Code.IOError, Status.SubCode.None, "bad sector");

    assertThatThrownBy(() ->
            guard.run(() -> {
              throw new RocksDBException(failed);
            }))
        .isInstanceOf(StorageException.class);

    assertThat(corruptions).extracting(StorageException::isCorruption).containsExactly(false);
  }
}
