package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DataDirectoryTest {
  private static final ServerIdentity S1 = new ServerIdentity("orders", "s1");

  @TempDir Path parent;

  private Path root;
  private Path identityFile;

  @BeforeEach
  void nameRoot() {
    root = parent.resolve("var").resolve("s1");
    identityFile = root.resolve("identity.properties");
  }

  /** Opens the directory, prints a line, and holds the lock until the process is killed. */
  public static void main(String[] arguments) throws IOException {
    DataDirectory directory =
        DataDirectory.open(Path.of(arguments[0]), new ServerIdentity(arguments[1], arguments[2]));
    System.out.println("open " + directory.raft());
    while (System.in.read() >= 0) {
      // Blocks until killed: the test never closes standard input.
    }
    directory.close();
  }

  @Test
  void anAbsentDirectoryIsCreatedWithOwnerOnlyPermissions() throws IOException {
    try (DataDirectory directory = DataDirectory.open(root, S1)) {
      assertThat(directory.raft()).isEqualTo(root.resolve("raft")).isEmptyDirectory();
    }
    for (Path path : new Path[] {root.getParent(), root, root.resolve("raft")}) {
      assertThat(permissions(path)).isEqualTo("rwx------");
    }
    for (Path path : new Path[] {identityFile, root.resolve("lock")}) {
      assertThat(permissions(path)).isEqualTo("rw-------");
    }
    try (var files = Files.list(root)) {
      assertThat(files.map(p -> p.getFileName().toString()))
          .containsExactlyInAnyOrder("identity.properties", "lock", "raft");
    }
  }

  private static String permissions(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  @Test
  void aReopenedDirectoryKeepsItsFiles() throws IOException {
    DataDirectory.open(root, S1).close();
    Files.writeString(root.resolve("raft").resolve("a"), "kept");
    try (DataDirectory directory = DataDirectory.open(root, S1)) {
      assertThat(directory.raft().resolve("a")).hasContent("kept");
    }
  }

  /** Opening must not recreate {@code raft}, or {@code mv} would move the data into the new one. */
  @Test
  void theDataOfAServerThatHasRunCanBeMovedAwayAndBack() throws IOException {
    try (DataDirectory directory = DataDirectory.open(root, S1)) {
      directory.update(directory.incarnation().asJoined(1).asRunning());
    }
    Files.delete(root.resolve("raft"));
    Peer self = new Peer("s1", "127.0.0.1:1", "127.0.0.1:2");
    try (DataDirectory directory = DataDirectory.open(root, S1)) {
      assertThatThrownBy(() ->
              directory.prepareRaft(self, List.of(self), StorageConfig.DEFAULT, LongSteps.logged()))
          .hasMessageContaining("If the files were moved, move them back");
    }
    assertThat(root.resolve("raft")).doesNotExist();
  }

  /** Kubernetes grants such permissions at each start, and mkdir does by default. */
  @Test
  void aDirectoryThatOthersCanAccessIsRestrictedToItsOwner() throws IOException {
    Files.createDirectories(root);
    for (String open : new String[] {"rwxr-xr-x", "rwx--x---", "rwx---r--", "rwxrwxrwx"}) {
      Files.setPosixFilePermissions(root, PosixFilePermissions.fromString(open));
      DataDirectory.open(root, S1).close();
      assertThat(permissions(root)).isEqualTo("rwx------");
    }
  }

  @Test
  void aSymbolicLinkIsFollowedAndLocksItsTarget() throws IOException {
    Path target = Files.createDirectory(parent.resolve("target"));
    Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("rwx------"));
    Files.createSymbolicLink(parent.resolve("link"), target);
    try (DataDirectory directory = DataDirectory.open(parent.resolve("link"), S1)) {
      assertThat(directory.raft()).isDirectory();
      // The link and its target share one lock.
      assertThatThrownBy(() -> DataDirectory.open(target, S1))
          .isInstanceOf(DataDirectoryException.class)
          .hasMessageContaining("uses it already");
    }
  }

  /** Simulates a kill after taking the lock but before the identity file was written. */
  @Test
  void anInterruptedDirectoryCreationIsCompleted() throws IOException {
    Files.createDirectories(root);
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx------"));
    Files.writeString(root.resolve("lock"), "12");
    Files.writeString(root.resolve("identity.properties.tmp"), "format=1\nclus");
    DataDirectory.open(root, S1).close();
    assertThat(identityFile).content().contains("cluster=orders\nserver=s1\n");
    assertThat(root.resolve("identity.properties.tmp")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"orders/s2", "invoices/s1"})
  void theDirectoryOfAnotherServerIsRejected(String name) throws IOException {
    String[] names = name.split("/", -1);
    DataDirectory.open(root, new ServerIdentity(names[0], names[1])).close();
    String content = Files.readString(identityFile);

    assertThatThrownBy(() -> DataDirectory.open(root, S1))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageStartingWith(
            root
                + ": expected the data of server s1 of cluster orders, found the data of server "
                + names[1]
                + " of cluster "
                + names[0]
                + "; ");
    assertThat(identityFile).hasContent(content);
    // The failed attempt released the lock.
    DataDirectory.open(root, new ServerIdentity(names[0], names[1])).close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft", "photos"})
  void aDirectoryWithUnrelatedFilesIsRejectedAndNotChanged(String name) throws IOException {
    Files.createDirectories(root.resolve(name));
    assertThatThrownBy(() -> DataDirectory.open(root, S1))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageStartingWith(
            root
                + ": expected an empty directory, or a data directory with its"
                + " identity.properties, found"
                + " ")
        .hasMessageContaining(name + " and no identity.properties");
    try (var files = Files.list(root)) {
      assertThat(files).containsExactly(root.resolve(name));
    }
  }

  @Test
  void theRootOfADiskCanBeADataDirectory() throws IOException {
    Files.createDirectories(root.resolve("lost+found"));
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx------"));
    DataDirectory.open(root, S1).close();
    assertThat(identityFile).exists();
  }

  /** A failed second attempt in this process must not release the lock for other processes. */
  @Slow
  @Test
  void anOpenDirectoryCannotBeOpenedAgain() throws Exception {
    try (DataDirectory directory = DataDirectory.open(root, S1)) {
      assertThatThrownBy(() -> DataDirectory.open(root, S1))
          .isInstanceOf(DataDirectoryException.class)
          .hasMessageContaining(root + ": ")
          .hasMessageContaining("this process, " + ProcessHandle.current().pid());
      try (ChildProcess other = open(root)) {
        assertThat(other.readLine()).isNull();
      }
      assertThat(directory.raft()).isDirectory();
    }
    DataDirectory.open(root, S1).close();
  }

  @Slow
  @Test
  void aDirectoryInUseIsRejectedUntilTheOtherProcessIsKilled() throws Exception {
    try (ChildProcess other = open(root)) {
      assertThat(other.readLine()).isEqualTo("open " + root.resolve("raft"));
      for (int i = 0; i < 2; i++) {
        assertThatThrownBy(() -> DataDirectory.open(root, S1))
            .isInstanceOf(DataDirectoryException.class)
            .hasMessage(
                root
                    + ": expected a data directory that no other server uses, found process "
                    + other.pid()
                    + " has locked it; stop that server, or give each server its own data"
                    + " directory");
      }
      other.kill();
    }
    DataDirectory.open(root, S1).close();
  }

  private static ChildProcess open(Path root) throws IOException {
    return ChildProcess.start(DataDirectoryTest.class, root.toString(), S1.cluster(), S1.server());
  }

  @Test
  void aRegularFileIsRejectedAsADataDirectory() throws IOException {
    Files.createDirectories(root.getParent());
    Files.writeString(root, "a file");
    assertThatThrownBy(() -> DataDirectory.open(root, S1))
        .isNotInstanceOf(DataDirectoryException.class)
        .hasMessageStartingWith(
            root + ": expected a directory that this server can read and write");
    assertThatThrownBy(() -> DataDirectory.open(root.resolve("below"), S1))
        .isInstanceOf(IOException.class);
  }

  @Test
  void aSecondCloseDoesNotReleaseTheNextOwnersLock() throws IOException {
    DataDirectory first = DataDirectory.open(root, S1);
    first.close();
    try (DataDirectory second = DataDirectory.open(root, S1)) {
      first.close();
      assertThatThrownBy(() -> DataDirectory.open(root, S1))
          .hasMessageContaining("uses it already");
      assertThat(second.raft()).isDirectory();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a b", "a\nb", "a\\b", "ä"})
  void namesThatTheIdentityFileCannotHoldAreRejected(String name) {
    assertThatThrownBy(() -> new ServerIdentity(name, "s1"))
        .hasMessageStartingWith("cluster: expected");
    assertThatThrownBy(() -> new ServerIdentity("orders", name))
        .hasMessageStartingWith("server: exp");
    assertThatThrownBy(() -> new ServerIdentity("orders", "x".repeat(256)))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
