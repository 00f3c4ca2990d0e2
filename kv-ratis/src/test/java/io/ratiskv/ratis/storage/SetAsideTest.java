package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How the data of a server that rejoins is moved aside. */
class SetAsideTest {
  private static final ServerIdentity FORMER = new ServerIdentity("orders", "n1");
  private static final ServerIdentity NEXT = new ServerIdentity("orders", "n1-2");

  @TempDir Path temporary;

  /** Creates a data directory with the data of the former server. */
  private static void fill(Path root) throws IOException {
    DataDirectory.open(root, FORMER).close();
    Files.writeString(root.resolve("raft").resolve("log"), "entries");
  }

  private static List<String> names(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  private static void rejoin(Path root) throws IOException {
    Path aside = DataDirectory.setAside(root, FORMER, NEXT, 7, true).orElseThrow();
    assertThat(aside).isEqualTo(root.resolve("damaged-n1"));
    assertThat(aside.resolve("raft").resolve("log")).hasContent("entries");
    DataDirectory.open(root, NEXT).close();
    assertThat(DataDirectory.setAside(root, FORMER, NEXT, 7, true)).as("done before").isEmpty();
  }

  @Test
  void theOldDataIsMovedIntoASubdirectory() throws IOException {
    Path root = temporary.resolve("data");
    fill(root);
    Files.createDirectory(root.resolve("lost+found"));
    rejoin(root);
    assertThat(names(root))
        .containsExactly("damaged-n1", "identity.properties", "lock", "lost+found", "raft");

    // The server's data is corrupted a second time.
    ServerIdentity third = new ServerIdentity("orders", "n1-3");
    assertThat(DataDirectory.setAside(root, NEXT, third, 7, true))
        .contains(root.resolve("damaged-n1-2"));
    assertThat(root.resolve("damaged-n1").resolve("raft")).isDirectory();
  }

  @Test
  void theSizeOfTheOldDataIsKnownUntilItIsDeleted() throws IOException {
    Path root = temporary.resolve("data");
    Path log = root.resolve("raft/group/current");
    fill(root);
    Files.write(root.resolve("raft/large"), new byte[100_000]);
    assertThat(DataDirectory.setAsideBytes(log)).isZero();
    rejoin(root);
    assertThat(DataDirectory.setAsideBytes(log)).isBetween(100_000L, 110_000L);
    DurableFiles.deleteTree(root.resolve("damaged-n1"));
    assertThat(DataDirectory.setAsideBytes(log)).isZero();
  }

  @Test
  void anAutomaticRejoinMovesNothingAfterASecondCorruption() throws IOException {
    Path root = temporary.resolve("data");
    fill(root);
    ServerIdentity second = new ServerIdentity("orders", "n1-0a1b2c3d");
    ServerIdentity third = new ServerIdentity("orders", "n1-1a2b3c4d");
    assertThat(DataDirectory.setAside(root, FORMER, second, 7, true)).isPresent();

    assertThatThrownBy(() -> DataDirectory.setAside(root, FORMER, third, 7, true))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining("Check the disk, then delete " + root.resolve("damaged-n1"));
    assertThat(names(root)).containsExactly("damaged-n1", "identity.properties", "lock");

    assertThat(DataDirectory.setAside(root, FORMER, third, 7, false))
        .contains(root.resolve("damaged-n1-2"));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void aMoveThatWasInterruptedAfterAnyFileIsCompleted(int moved) throws IOException {
    Path root = temporary.resolve("data");
    fill(root);
    try (DataDirectory directory = DataDirectory.open(root, FORMER)) {
      directory.update(directory.incarnation().asJoined(7));
    }
    Files.writeString(root.resolve("reserve-members"), "");
    List<String> files = List.of("raft", "reserve-members", "identity.properties");
    Path aside = Files.createDirectory(root.resolve("damaged-n1"));
    for (String file : files.subList(0, moved)) {
      Files.move(root.resolve(file), aside.resolve(file));
    }
    DataDirectory.open(root, FORMER).close();

    var _ = DataDirectory.setAside(root, FORMER, NEXT, 7, true);

    assertThat(names(aside)).containsExactlyInAnyOrderElementsOf(files);
    assertThat(aside.resolve("raft").resolve("log")).hasContent("entries");
    DataDirectory.open(root, NEXT).close();
  }

  @Test
  void theDataOfASymlinkedDirectoryStaysOnItsDisk() throws IOException {
    Path disk = temporary.resolve("disk");
    fill(disk);
    Path root = Files.createSymbolicLink(temporary.resolve("data"), disk);
    rejoin(root);
    assertThat(root).isSymbolicLink();
    assertThat(disk.resolve("damaged-n1").resolve("raft")).isDirectory();
    assertThat(disk.resolve("raft")).isDirectory();
  }

  @Slow
  @Test
  void aServerWhoseDataDirectoryIsAMountPointCanRejoin() throws Exception {
    Path root = Files.createDirectory(temporary.resolve("data"));
    assumeTrue(run("mount", "-t", "tmpfs", "-o", "mode=700", "tmpfs", root.toString()));
    try {
      fill(root);
      rejoin(root);
    } finally {
      run("umount", root.toString());
    }
  }

  @Slow
  @Test
  void nothingIsMovedIfOneFileCannotBeMoved() throws Exception {
    Path root = temporary.resolve("data");
    fill(root);
    Path raft = root.resolve("raft");
    assumeTrue(run("mount", "-t", "tmpfs", "-o", "mode=700", "tmpfs", raft.toString()));
    try {
      Files.writeString(raft.resolve("log"), "entries");
      assertThatThrownBy(() -> DataDirectory.setAside(root, FORMER, NEXT, 7, true))
          .isInstanceOf(IOException.class)
          .hasMessageContaining(raft.toString());
      assertThat(names(root)).containsExactly("identity.properties", "lock", "raft");
    } finally {
      run("umount", raft.toString());
    }
  }

  @Test
  void theDataOfAnotherServerIsNotMoved() throws IOException {
    Path root = temporary.resolve("data");
    fill(root);
    ServerIdentity third = new ServerIdentity("orders", "n3");
    assertThatThrownBy(() -> DataDirectory.setAside(root, third, NEXT, 7, true))
        .hasMessageContaining("expected the data of server n3 of cluster orders");
  }

  private static boolean run(String... command) throws Exception {
    try {
      return new ProcessBuilder(command).inheritIO().start().waitFor() == 0;
    } catch (IOException e) {
      return false;
    }
  }
}
