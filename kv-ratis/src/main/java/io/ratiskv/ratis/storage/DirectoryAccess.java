package io.ratiskv.ratis.storage;

import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Restricts a data directory to its owner. This protects Ratis's files, which have the process's
 * default permissions. Kubernetes grants group access again on each mount ({@code fsGroup}).
 *
 * <p>Some file systems, such as FAT and shared folders, take all permissions from their mount
 * options. They either refuse a change or ignore it.
 */
final class DirectoryAccess {
  private static final String EXPECTED = "a directory that only its owner can access";
  private static final String REMEDY =
      "mount it with permissions for the server's user alone (dir_mode=0700 or umask=077), or"
          + " choose a directory on another file system";

  /** The operations that depend on the file system. */
  interface Modes {
    default boolean isAccessibleToOthers(Path directory) throws IOException {
      return DurableFiles.isAccessibleToOthers(directory);
    }

    default void restrictToOwner(Path directory) throws IOException {
      DurableFiles.restrictToOwner(directory);
    }
  }

  private DirectoryAccess() {}

  /**
   * Removes the permissions of other users.
   *
   * @param mayStayOpen whether to accept a file system that ignores the change
   * @return a warning; empty if they had none
   * @throws DataDirectoryException if the change is refused, or is ignored and that is not accepted
   */
  static Optional<String> restrict(Path directory, boolean mayStayOpen) throws IOException {
    return restrict(directory, mayStayOpen, new Modes() {});
  }

  static Optional<String> restrict(Path directory, boolean mayStayOpen, Modes modes)
      throws IOException {
    if (!modes.isAccessibleToOthers(directory)) {
      return Optional.empty();
    }
    String open = DurableFiles.permissions(directory);
    try {
      modes.restrictToOwner(directory);
    } catch (FileSystemException e) {
      throw hasFixedModes(directory, modes)
          ? fixedModes(directory, open)
          : new DataDirectoryException(
              directory,
              EXPECTED,
              open + ", and it belongs to another user",
              "use a subdirectory, which the server creates: " + directory.resolve("kv"));
    }
    boolean staysOpen = modes.isAccessibleToOthers(directory);
    if (staysOpen && !mayStayOpen) {
      throw fixedModes(directory, open);
    }
    return Optional.of(
        staysOpen
            ? "%s stays accessible to other users (%s), because its file system has fixed permissions; %s"
                .formatted(directory, open, REMEDY)
            : "%s was accessible to other users (%s); restricted it to its owner"
                .formatted(directory, open));
  }

  private static DataDirectoryException fixedModes(Path directory, String permissions) {
    return new DataDirectoryException(
        directory, EXPECTED, permissions + " on a file system with fixed permissions", REMEDY);
  }

  /** Returns whether even a new, private subdirectory is accessible to others; false if unknown. */
  private static boolean hasFixedModes(Path directory, Modes modes) {
    try {
      Path probe = Files.createTempDirectory(directory, "probe");
      try {
        return modes.isAccessibleToOthers(probe);
      } finally {
        Files.delete(probe);
      }
    } catch (IOException e) {
      return false;
    }
  }
}
