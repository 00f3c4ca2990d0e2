package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the messages for file systems that lack permissions or the fsync of a directory. */
class DirectoryAccessTest {
  /** A file system on which no change of permissions has an effect. */
  private record Unchangeable(boolean isFixed, boolean refuses) implements DirectoryAccess.Modes {
    @Override
    public boolean isAccessibleToOthers(Path path) throws IOException {
      return isFixed || DurableFiles.isAccessibleToOthers(path);
    }

    @Override
    public void restrictToOwner(Path path) throws IOException {
      if (refuses) {
        throw new FileSystemException(path.toString(), null, "Operation not permitted");
      }
    }
  }

  @TempDir Path directory;

  @BeforeEach
  void openToOthers() throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
  }

  @Test
  void aMountThatRefusesAChangeIsNamedAndNoSubdirectoryIsAdvised() {
    assertThatThrownBy(
            () -> DirectoryAccess.restrict(directory, true, new Unchangeable(true, true)))
        .hasMessageContainingAll("fixed permissions", "mount it")
        .hasMessageNotContaining("subdirectory");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aSubdirectoryIsAdvisedInTheDirectoryOfAnotherUser() {
    assertThatThrownBy(
            () -> DirectoryAccess.restrict(directory, false, new Unchangeable(false, true)))
        .hasMessageContainingAll("belongs to another user", "use a subdirectory");
  }

  @Test
  void aMountThatIgnoresTheChangeIsRejected() {
    assertThatThrownBy(
            () -> DirectoryAccess.restrict(directory, false, new Unchangeable(true, false)))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContainingAll("rwxrwxrwx", "fixed permissions", "mount it");
  }

  @Test
  void forDevelopmentAnIgnoredChangeIsAcceptedButNotReportedAsASuccess() throws IOException {
    assertThat(
            DirectoryAccess.restrict(directory, true, new Unchangeable(true, false)).orElseThrow())
        .contains("stays accessible", "fixed permissions");
    assertThat(DirectoryAccess.restrict(directory, false).orElseThrow()).contains("restricted it");
  }

  /** Like some shared folders, {@code /proc} answers the fsync of a directory with EINVAL. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void aFileSystemThatCannotFsyncADirectoryIsNamed() {
    assertThatThrownBy(() -> DurableFiles.forceDirectory(Path.of("/proc")))
        .hasMessageContainingAll("cannot fsync the directory /proc", "file system", "local disk");
  }
}
