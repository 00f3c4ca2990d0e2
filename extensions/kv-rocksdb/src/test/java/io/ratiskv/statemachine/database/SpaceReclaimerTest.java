package io.ratiskv.statemachine.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.disk.DiskState;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a database of ten values of 1 MiB, on a disk whose free space the test chooses. */
class SpaceReclaimerTest {
  private static final int MIB = 1 << 20;
  private static final long CAPACITY = 100L << 30;

  private DatabaseDirectory directory;
  private DatabaseDirectory.Opened opened;
  private KvState state;
  private OneClient client;
  private SpaceReclaimer reclaimer;
  private long free = CAPACITY / 2;
  private int compactions;

  @BeforeEach
  void fill(@TempDir Path group) throws IOException {
    directory = new DatabaseDirectory(group, LongSteps.logged());
    directory.createEmpty();
    open();
    client = new OneClient(state);
    for (int i = 0; i < 10; i++) {
      client.put("k" + i, MIB);
    }
    seal();
  }

  private void open() throws IOException {
    opened = directory.open(DatabaseProvider.Mode.READ_WRITE, MIB, failure -> {});
    state = opened.state().loaded().state();
    reclaimer =
        new SpaceReclaimer(
            opened,
            new ReentrantLock(),
            () -> new DiskSpace(free, CAPACITY, directory.bytes()),
            task -> {
              compactions++;
              task.run();
            },
            MIB);
  }

  @AfterEach
  void close() {
    opened.close();
  }

  private void seal() throws IOException {
    DiskState.Seal seal = opened.state().seal(1, client.index());
    reclaimer.sealBegun();
    seal.write();
    seal.finish();
    reclaimer.sealed();
  }

  /** Acts as an idle server does for a while. */
  private void idle() throws IOException {
    for (int i = 0; i < 4 * SpaceReclaimer.CHECKS_PER_STEP; i++) {
      reclaimer.check();
      if (reclaimer.isSealWanted()) {
        seal();
      }
    }
  }

  private void delete(int keys) {
    for (int i = 0; i < keys; i++) {
      client.delete("k" + i);
    }
  }

  private long megabytes() {
    return directory.bytes() / MIB;
  }

  @Test
  void theSpaceOfDeletedKeysComesBackWithoutFurtherWrites() throws IOException {
    delete(9);

    idle();

    assertThat(megabytes()).isOne();
    assertThat(compactions).isOne();
    assertThat(state.get(Bytes.utf8("k9")).toByteArray()).hasSize(MIB);
  }

  @Test
  void theSpaceOfKeysThatWereDeletedBeforeARestartComesBack() throws IOException {
    delete(10);
    seal();
    opened.close();
    open();

    idle();

    assertThat(megabytes()).isZero();
  }

  @Test
  void aFewDeletionsCauseACompactionOnlyIfTheDiskIsLow() throws IOException {
    delete(2);
    idle();
    assertThat(compactions).isZero();

    free = 100 * MIB;
    idle();

    assertThat(megabytes()).isEqualTo(8);
  }

  @Test
  void noCompactionStartsUntilWhatItKeepsFitsOnTheDisk() throws IOException {
    free = 10 * MIB;
    delete(5);
    idle();

    assertThat(megabytes()).isEqualTo(10);

    delete(9);
    idle();

    assertThat(megabytes()).isOne();
  }

  @Test
  void aScanDelaysTheCompactionUntilItEnds() throws IOException {
    try (KeyWalk scan =
        state.freeze().walk(new KeyRange(Bytes.utf8("k"), Bytes.utf8("l")), false)) {
      delete(10);
      idle();

      assertThat(compactions).isZero();
      assertThat(scan.next()).isTrue();
      assertThat(scan.value().toByteArray()).hasSize(MIB);
    }
    idle();

    assertThat(megabytes()).isZero();
  }

  @Test
  void aScanCannotKeepANearlyFullDiskFull() throws IOException {
    free = 10 * MIB;
    try (KeyWalk scan =
        state.freeze().walk(new KeyRange(Bytes.utf8("k"), Bytes.utf8("l")), false)) {
      delete(10);

      idle();

      assertThat(scan.isRevoked()).isTrue();
      assertThat(megabytes()).isZero();
    }
  }

  @Test
  void aDiskThatIsAboutToFillGetsAnEarlySealSoThatItsLogIsPurged() throws IOException {
    free = 9 * MIB;
    reclaimer.check();
    seal();
    client.put("small", 1);
    reclaimer.check();
    assertThat(reclaimer.isSealWanted()).isFalse();

    free = 6 * MIB;
    reclaimer.check();

    assertThat(reclaimer.isSealWanted()).isTrue();
  }

  @Test
  void overwrittenDataIsFreedInPartsIfTheWholeDatabaseDoesNotFitOnTheDisk() throws IOException {
    free = 26 * MIB;
    for (int i = 0; i < 12; i++) {
      client.put("more" + i, MIB);
      seal();
    }

    for (int i = 0; i < 36; i++) {
      client.put("more" + i * 5 % 12, MIB - i);
      seal();
      reclaimer.check();
    }

    assertThat(megabytes()).isBetween(22L, 25L);
    assertThat(opened.database().temporaryBytes()).isLessThan(MIB);
    opened.close();
    open();
    for (int i = 24; i < 36; i++) {
      assertThat(state.get(Bytes.utf8("more" + i * 5 % 12)).length()).isEqualTo(MIB - i);
    }
  }
}
