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
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damages a database that has more table files than RocksDB opens at its start. */
class TableFilesTest {
  private static final int FILES = 24;

  private final List<StorageException> failures = new ArrayList<>();
  private List<Path> tables = List.of();

  @TempDir Path directory;

  private static byte[] row(int number) {
    return "r%05d".formatted(number).getBytes(UTF_8);
  }

  private Database open(Mode mode) throws IOException {
    return DatabaseProvider.find().open(directory, mode, 1 << 20, failures::add);
  }

  @BeforeEach
  void create() throws IOException {
    try (Database database = open(Mode.CREATE);
        Database.Loader loader = database.loader()) {
      for (int i = 0; i < FILES; i++) {
        loader.add(row(i), row(i));
        loader.finish();
      }
    }
    try (Stream<Path> files = Files.list(directory)) {
      tables = files.filter(file -> file.toString().endsWith(".sst")).sorted().toList();
    }
    assertThat(tables).hasSize(FILES);
  }

  /** Ingesting links a file into the database. Its first name can remain, or be deleted late. */
  @Test
  void aLoaderNeverWritesToANameThatAnIngestedTableHad() throws IOException {
    List<Path> names = new ArrayList<>();
    for (int start = 0; start < 2; start++) {
      try (Database database = open(Mode.READ_WRITE);
          Database.Loader loader = database.loader()) {
        for (int i = 0; i < 2; i++) {
          loader.add(row(FILES + names.size()), row(0));
          try (Stream<Path> files = Files.list(directory)) {
            files.filter(file -> file.toString().endsWith(".tmp")).forEach(names::add);
          }
          loader.finish();
        }
      }
    }
    assertThat(names).hasSize(4).doesNotHaveDuplicates();
  }

  private static void assertCorrupt(ThrowingCallable call, Path table) {
    assertThatThrownBy(call)
        .hasMessageContaining(table.getFileName().toString())
        .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.isCorruption()).isTrue());
  }

  @Test
  void aDatabaseDoesNotOpenIfAnyTableFileIsMissingOrTruncated() throws IOException {
    for (int position : new int[] {0, FILES / 2, FILES - 1}) {
      Path table = tables.get(position);
      byte[] content = Files.readAllBytes(table);
      for (Mode mode : List.of(Mode.READ_ONLY, Mode.READ_WRITE)) {
        Files.delete(table);
        assertCorrupt(() -> open(mode).close(), table);
        Files.write(table, Arrays.copyOf(content, content.length - 1));
        assertCorrupt(() -> open(mode).close(), table);
      }
      Files.write(table, content);
    }
    open(Mode.READ_WRITE).close();
  }

  @Test
  void aTableFileThatDisappearsFromAnOpenDatabaseIsReportedAsACorruption() throws IOException {
    try (Database database = open(Mode.READ_ONLY)) {
      for (Path table : tables) {
        Files.delete(table);
      }
      Base base = database.base();

      assertThatThrownBy(() ->
              IntStream.range(0, FILES)
                  .forEach(i -> assertThat(base.get(row(i))).isEqualTo(row(i))))
          .isInstanceOf(StorageException.class);

      assertThat(failures).singleElement().matches(StorageException::isCorruption);
    }
  }

  @Test
  void aVerificationFindsAFlippedBitInAnyTableFile() throws IOException {
    DatabaseProvider.find().verify(directory);
    for (Path table : tables) {
      byte[] content = Files.readAllBytes(table);
      content[0] ^= 1;
      Files.write(table, content);

      assertCorrupt(() -> DatabaseProvider.find().verify(directory), table);

      content[0] ^= 1;
      Files.write(table, content);
    }
  }
}
