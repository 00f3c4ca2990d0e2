package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.runtime.Writeback;
import io.ratiskv.testing.Slow;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A backup file is either complete or absent. */
class BackupFileTest {
  @TempDir Path directory;

  private Path file;
  private byte[] snapshot;

  @BeforeEach
  void make() throws IOException {
    file = directory.resolve("backup");
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    SnapshotWriter.write(SmallState.view(), out);
    snapshot = out.toByteArray();
  }

  @Test
  void aBackupIsVerifiedAfterItIsWritten() throws IOException {
    assertThat(BackupFile.write(file, out -> out.write(snapshot), LongSteps.logged()))
        .isEqualTo(SmallState.view().summary());
    assertThat(file).hasBinaryContent(snapshot);
    assertThat(SnapshotReader.check(file).keys()).isEqualTo(1);
    assertThat(directory.toFile().list()).containsExactly("backup");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aBackupToALocalDiskIsSyncedInSteps() throws IOException {
    assumeThat(Files.getFileStore(directory).type()).isIn("ext4", "xfs", "overlay");

    assertThatThrownBy(() -> writeAStepToADeletedFile(directory))
        .hasMessageContaining("cannot sync");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aBackupToAnotherFileSystemIsNotOpenedAgainWhileItIsWritten() throws IOException {
    Path memory = Path.of("/dev/shm");
    assumeThat(Files.isWritable(memory) && Files.getFileStore(memory).type().equals("tmpfs"))
        .isTrue();
    Path mounted = Files.createTempDirectory(memory, "backups");
    try {
      Path link = Files.createSymbolicLink(directory.resolve("link"), mounted);

      // Only the verification misses the file.
      assertThatThrownBy(() -> writeAStepToADeletedFile(link))
          .isInstanceOf(NoSuchFileException.class);
    } finally {
      Files.delete(mounted);
    }
  }

  /** A step opens the file by its name, and therefore fails. */
  private static void writeAStepToADeletedFile(Path empty) throws IOException {
    BackupFile.write(
        empty.resolve("backup"),
        out -> {
          Files.delete(empty.resolve(empty.toFile().list()[0]));
          out.write(new byte[(int) Writeback.STEP_BYTES]);
        },
        LongSteps.logged());
  }

  @Test
  void anExistingFileIsNotOverwritten() throws IOException {
    Files.writeString(file, "the backup of last week");
    assertThatThrownBy(() -> BackupFile.write(file, out -> out.write(snapshot), LongSteps.logged()))
        .isInstanceOf(FileAlreadyExistsException.class)
        .hasMessageContaining("not overwritten");
    assertThat(file).hasContent("the backup of last week");

    // Nor is a file overwritten that appears while the backup is being written.
    Path raced = directory.resolve("raced");
    assertThatThrownBy(() ->
            BackupFile.write(
                raced,
                out -> {
                  out.write(snapshot);
                  Files.writeString(raced, "another's");
                },
                LongSteps.logged()))
        .isInstanceOf(FileAlreadyExistsException.class);
    assertThat(raced).hasContent("another's");
    assertThat(directory.toFile().list()).containsExactlyInAnyOrder("backup", "raced");
  }

  @Test
  void theErrorNamesAMissingDirectory() {
    Path nowhere = directory.resolve("nowhere");
    assertThatThrownBy(() -> BackupFile.checkAbsent(nowhere.resolve("backup")))
        .hasMessage(nowhere + ": no such directory");
  }

  @Test
  void aCorruptBackupLeavesNoFile() {
    byte[] flipped = snapshot.clone();
    flipped[snapshot.length / 2] ^= 0x10;
    assertThatThrownBy(() -> BackupFile.write(file, out -> out.write(flipped), LongSteps.logged()))
        .isInstanceOf(CorruptSnapshotException.class);
    byte[] cut = Arrays.copyOf(snapshot, snapshot.length - 7);
    assertThatThrownBy(() -> BackupFile.write(file, out -> out.write(cut), LongSteps.logged()))
        .isInstanceOf(CorruptSnapshotException.class)
        .hasMessageContaining("the end of the file");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aBackupThatDoesNotFitOnTheDiskLeavesNoFile() {
    assertThatThrownBy(() ->
            BackupFile.write(
                file,
                out -> {
                  out.write(snapshot, 0, 100);
                  throw new IOException("No space left on device");
                },
                LongSteps.logged()))
        .hasMessage("No space left on device");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aBackupInANewerFormatIsRejectedWithItsVersion() throws IOException {
    byte[] newer = snapshot.clone();
    ByteBuffer bytes = ByteBuffer.wrap(newer);
    int header = 8;
    int length = bytes.getInt(header + 1);
    bytes.putInt(header + 5, 2);
    CRC32C checksum = new CRC32C();
    checksum.update(newer, header, 5 + length);
    bytes.putInt(header + 5 + length, (int) checksum.getValue());
    Files.write(file, newer);
    assertThatThrownBy(() -> SnapshotReader.read(file))
        .isInstanceOf(CorruptSnapshotException.class)
        .hasMessageContaining(file.toString())
        .hasMessageContaining("expected version 1, found version 2, which is newer");
  }

  /** Starts a backup that never completes. */
  public static void main(String[] arguments) throws IOException {
    BackupFile.write(Path.of(arguments[0]), out -> System.in.transferTo(out), LongSteps.logged());
  }

  @Test
  @Slow
  void aBackupThatSigtermStopsLeavesNoFile() throws Exception {
    Process backup =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                file.toString())
            .start();
    try {
      await().atMost(1, TimeUnit.MINUTES).until(() -> directory.toFile().list().length > 0);
      // Unlike Process.destroy, this leaves the input open.
      backup.toHandle().destroy();
      assertThat(backup.waitFor(1, TimeUnit.MINUTES)).isTrue();
      assertThat(backup.exitValue()).isEqualTo(143);
      assertThat(directory).isEmptyDirectory();
    } finally {
      backup.destroyForcibly();
    }
  }
}
