package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Root uses the data directory of another user. */
@Slow
class FileOwnershipTest {
  private static final ServerIdentity SERVER = new ServerIdentity("orders", "s1");
  private static final int USER = 54_321;

  @TempDir private Path data;
  @TempDir private Path elsewhere;

  @BeforeEach
  void giveTheDirectoryAway() throws IOException {
    assumeTrue(
        Files.exists(Path.of("/proc/self")) && owner(data) == 0, "skipped: needs Linux and root");
    Files.setAttribute(data, "unix:uid", USER);
  }

  @Test
  void newFilesGoToTheOwnerWhileTheServerRunsAndWhenItStops() throws IOException {
    try (DataDirectory directory = DataDirectory.open(data, SERVER)) {
      // Each directory is created in one that has just been transferred.
      for (String name : List.of("a", "a/b", "a/b/c")) {
        Path created = Files.createDirectory(directory.raft().resolve(name));
        await().atMost(1, TimeUnit.MINUTES).until(() -> owner(created) == USER);
      }
      assertThat(Files.readString(Path.of("/proc/locks")))
          .as("the lock is still held")
          .contains(":" + Files.getAttribute(data.resolve("lock"), "unix:ino") + " ");
      Files.createFile(directory.raft().resolve("late"));
    }
    assertAllFilesBelongToTheUser();
  }

  @Test
  void aRejoinLeavesNoFileOfRoot() throws IOException {
    DataDirectory.open(data, SERVER).close();
    Files.createFile(data.resolve("raft/log"));
    assertThat(DataDirectory.setAside(data, SERVER, new ServerIdentity("orders", "s2"), 1, true))
        .isPresent();
    assertAllFilesBelongToTheUser();
  }

  @Test
  void theTargetsOfLinksKeepTheirOwner() throws IOException {
    Path file = Files.createFile(elsewhere.resolve("file"));
    try (DataDirectory directory = DataDirectory.open(data, SERVER)) {
      Files.createSymbolicLink(directory.raft().resolve("directory"), elsewhere);
      Files.createSymbolicLink(directory.raft().resolve("LOCK"), file);
      Files.createLink(directory.raft().resolve("hard"), file);
    }
    assertThat(owner(elsewhere)).isZero();
    assertThat(owner(file)).isZero();
  }

  private void assertAllFilesBelongToTheUser() throws IOException {
    try (Stream<Path> files = Files.walk(data)) {
      assertThat(files).allSatisfy(file -> assertThat(owner(file)).isEqualTo(USER));
    }
  }

  private static int owner(Path file) throws IOException {
    return (Integer) Files.getAttribute(file, "unix:uid", LinkOption.NOFOLLOW_LINKS);
  }
}
