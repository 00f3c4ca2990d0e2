package io.ratiskv.statemachine.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.disk.DiskState;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lets compactions fail on a small file system. The recovery relies on RocksDB's internals, so
 * these tests also check each upgrade of RocksDB.
 */
@Slow
class FailedCompactionTest {
  private static final int MIB = 1 << 20;
  private static final long CAPACITY = 64 * MIB;

  @TempDir Path disk;

  private DatabaseDirectory directory;
  private DatabaseDirectory.Opened opened;
  private Database database;
  private OneClient client;

  @BeforeEach
  void mount() throws Exception {
    assumeTrue(run("mount", "-t", "tmpfs", "-o", "size=" + CAPACITY, "tmpfs", disk.toString()));
    directory = new DatabaseDirectory(disk, LongSteps.logged());
    directory.createEmpty();
    opened = directory.open(DatabaseProvider.Mode.READ_WRITE, MIB, failure -> {});
    database = opened.database();
    client = new OneClient(opened.state().loaded().state());
  }

  @AfterEach
  void unmount() throws Exception {
    if (opened != null) {
      opened.close();
    }
    run("umount", disk.toString());
  }

  @Test
  void deletedDataIsFreedAfterACompactionHasRunOutOfSpace() throws IOException {
    putAndSeal(24);
    // Leaves no small file whose partial compaction would end the rejections by chance.
    database.compact();
    awaitDeletedFiles();
    leaveFree(12);
    SpaceReclaimer reclaimer = reclaimer(() -> new DiskSpace(free(), CAPACITY, directory.bytes()));
    assertThatThrownBy(database::compact).hasMessageContaining("No space left");
    assertThat(database.pollCompactionFailure()).contains("No space left on device");
    awaitDeletedFiles();
    for (int i = 1; i < 24; i++) {
      client.delete("k" + i);
    }
    seal();
    assertThatThrownBy(database::compact).hasMessageContaining("too large");
    assertThat(database.pollCompactionFailure().orElseThrow()).contains("too large");

    checkUntilSmallerThan(2, reclaimer);

    assertThat(opened.state().loaded().state().get(Bytes.utf8("k0")).toByteArray()).hasSize(MIB);
    assertThat(opened.state().loaded().state().get(Bytes.utf8("k1"))).isNull();
  }

  @Test
  void automaticCompactionsResumeWithoutAnyOtherCompactionBeingDue() throws IOException {
    failAnAutomaticCompaction();

    // With this much space and no visible shrinkage, the reclaimer leaves all work to RocksDB.
    checkUntilSmallerThan(10, reclaimer(() -> new DiskSpace(1L << 40, 1L << 41, 0)));
  }

  @Test
  void anAutomaticCompactionThatFailedOnANearlyFullDiskIsReplacedByPartialOnes()
      throws IOException {
    failAnAutomaticCompaction();

    // The space is low, but seems to suffice for automatic compactions.
    checkUntilSmallerThan(14, reclaimer(() -> new DiskSpace(free(), 1L << 40, 0)));

    // Unlike RocksDB's compaction, partial ones leave the newest file alone.
    assertThat(tableFiles()).isGreaterThan(1);
  }

  @Test
  void anotherErrorOfAnAutomaticCompactionIsReportedWithItsReason() throws IOException {
    overwriteSixTimes();
    try (var children = Files.list(disk)) {
      Files.move(children.filter(Files::isDirectory).findAny().orElseThrow(), disk.resolve("gone"));
    }

    database.setAutomaticCompaction(true);

    await().untilAsserted(() -> assertThat(nextFailure()).contains("No such file or directory"));
  }

  /** Leaves space for the output of the failed compaction, but not for its input. */
  private void failAnAutomaticCompaction() throws IOException {
    overwriteSixTimes();
    leaveFree(2);
    database.setAutomaticCompaction(true);
    await().until(() -> nextFailure().contains("too large"));
    leaveFree(22);
    // A new reclaimer expects this, as it is after a database has been opened.
    database.setAutomaticCompaction(false);
  }

  /** A compaction can return before RocksDB has deleted its input, or its incomplete output. */
  private void awaitDeletedFiles() {
    await().until(() -> database.temporaryBytes() == 0);
  }

  private String nextFailure() {
    return database.pollCompactionFailure().orElse("");
  }

  private void overwriteSixTimes() throws IOException {
    for (int i = 0; i < 6; i++) {
      putAndSeal(4);
    }
  }

  private SpaceReclaimer reclaimer(Supplier<DiskSpace> space) {
    return new SpaceReclaimer(opened, new ReentrantLock(), space, Runnable::run, MIB);
  }

  private void checkUntilSmallerThan(int megabytes, SpaceReclaimer reclaimer) {
    await()
        .untilAsserted(() -> {
          reclaimer.check();
          assertThat(directory.bytes() / MIB).isLessThan(megabytes);
        });
  }

  private void putAndSeal(int megabytes) throws IOException {
    for (int i = 0; i < megabytes; i++) {
      client.put("k" + i, MIB);
    }
    seal();
  }

  private void seal() throws IOException {
    DiskState.Seal seal = opened.state().seal(1, client.index());
    seal.write();
    seal.finish();
  }

  private long tableFiles() throws IOException {
    try (var files = Files.walk(disk)) {
      return files.filter(file -> file.toString().endsWith(".sst")).count();
    }
  }

  private long free() {
    return disk.toFile().getUsableSpace();
  }

  /** Resizes another file, without ever leaving more space than before or afterwards. */
  private void leaveFree(int megabytes) throws IOException {
    try (RandomAccessFile other = new RandomAccessFile(disk.resolve("other").toFile(), "rw")) {
      long length = other.length() + free() - (long) megabytes * MIB;
      other.setLength(length);
      other.write(new byte[(int) length]);
    }
  }

  private static boolean run(String... command) throws InterruptedException {
    try {
      return new ProcessBuilder(command).start().waitFor() == 0;
    } catch (IOException e) {
      return false;
    }
  }
}
