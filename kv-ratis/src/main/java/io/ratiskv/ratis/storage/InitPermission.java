package io.ratiskv.ratis.storage;

import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * An operator's permission for one server to create a new cluster: an empty file in its data
 * directory. It takes no lock, because that server may already be running.
 */
public final class InitPermission {
  static final String FILE_NAME = "init";

  private InitPermission() {}

  /**
   * Grants the permission durably, and creates the directory if it is absent. Idempotent until the
   * server has used the permission.
   *
   * @throws DataDirectoryException if the directory belongs to a cluster, or has unrelated files
   * @throws IOException if the file system fails
   */
  public static void grant(Path root) throws IOException {
    Path directory = root.toAbsolutePath();
    try {
      DurableFiles.createDirectory(directory);
      DataDirectory.rejectUnrelatedFiles(directory);
      rejectMember(directory);
      create(directory.resolve(FILE_NAME));
      DurableFiles.forceDirectory(directory);
      if (Incarnation.of(directory).filter(Incarnation::isMember).isPresent()) {
        // The server has become a member meanwhile, and may have looked for the file too early.
        revoke(directory);
      }
    } catch (IOException | UncheckedIOException e) {
      throw DataDirectory.explained(directory, e);
    }
  }

  private static void rejectMember(Path directory) throws IOException {
    Incarnation found = Incarnation.read(directory);
    if (found != null && found.isMember()) {
      throw new DataDirectoryException(
          directory,
          "the directory of a new server",
          "the data of " + found.server(),
          "that cluster already exists, so start the server without 'kv init'");
    }
  }

  private static void create(Path file) throws IOException {
    try {
      // Follows no link, which matters when root writes to the directory of the server's user.
      Files.createFile(file);
    } catch (FileAlreadyExistsException e) {
      // An earlier run has granted the permission.
    }
  }

  /** Returns whether the server of this data directory may create a cluster. */
  public static boolean isGranted(Path root) {
    return Files.exists(root.resolve(FILE_NAME));
  }

  /** Removes the permission durably, if there is one. */
  public static void revoke(Path root) throws IOException {
    if (Files.deleteIfExists(root.resolve(FILE_NAME))) {
      DurableFiles.forceDirectory(root);
    }
  }
}
