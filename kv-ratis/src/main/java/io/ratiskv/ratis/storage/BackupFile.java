package io.ratiskv.ratis.storage;

import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;

/**
 * Writes backups, which have the same format as a server's snapshots. A backup gets its final name
 * only after it was written to disk, read back and verified.
 */
public final class BackupFile {
  private static final SecureRandom RANDOM = new SecureRandom();

  private BackupFile() {}

  /**
   * Writes a backup, and reports the progress. If it fails, or a signal such as SIGTERM stops the
   * JVM, no file is left.
   *
   * @return a summary of the backup
   * @throws FileAlreadyExistsException if the file exists; it isn't changed
   * @throws io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException if the content isn't an
   *     intact snapshot
   * @throws IOException thrown by {@code content}, or if the file can't be written
   */
  public static SnapshotSummary write(Path file, DurableFiles.Content content, LongSteps steps)
      throws IOException {
    Path target = file.toAbsolutePath();
    checkAbsent(target);
    String unique = Long.toUnsignedString(RANDOM.nextLong());
    Path partial = target.resolveSibling(target.getFileName() + "." + unique + ".partial");
    // Registered before the file exists, so that a signal cannot come between the two.
    partial.toFile().deleteOnExit();
    try {
      try (LongSteps.Step step = steps.begin("receiving the backup", 0)) {
        writePartial(partial, out -> content.writeTo(step.counting(out)));
      }
      SnapshotSummary summary = steps.verify(partial);
      publish(partial, target);
      DurableFiles.forceParent(target);
      return summary;
    } finally {
      Files.deleteIfExists(partial);
    }
  }

  /**
   * Syncs in steps only on a local disk, where they protect a server's log. A mounted bucket may
   * store the whole file again for each sync, or reject the descriptor that a step opens.
   */
  private static void writePartial(Path partial, DurableFiles.Content content) throws IOException {
    if (LocalDisks.contain(partial.resolveSibling("."))) {
      DurableFiles.writeInSteps(partial, content);
    } else {
      DurableFiles.write(partial, content);
    }
  }

  /** Renames the file, but never replaces one that another process has just created. */
  private static void publish(Path partial, Path target) throws IOException {
    try {
      Files.createLink(target, partial);
    } catch (FileAlreadyExistsException e) {
      throw exists(target);
    } catch (UnsupportedOperationException | FileSystemException e) {
      // This file system has no hard links: reserve the name with an empty file.
      checkAbsent(target);
      Files.createFile(target);
      Files.move(partial, target, StandardCopyOption.REPLACE_EXISTING);
    }
  }

  /** Checks that the file does not exist, and that its directory does. */
  public static void checkAbsent(Path file) throws IOException {
    Path parent = file.toAbsolutePath().getParent();
    if (parent == null || !Files.isDirectory(parent)) {
      throw new NoSuchFileException(String.valueOf(parent), null, "no such directory");
    }
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      throw exists(file);
    }
  }

  private static FileAlreadyExistsException exists(Path file) {
    return new FileAlreadyExistsException(
        file.toString(), null, "the file exists, and is not overwritten");
  }
}
