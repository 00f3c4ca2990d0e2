package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Keeps a second backup out of a directory. Not thread-safe. */
final class BackupLock implements Closeable {
  private final Path directory;
  private final Path file;
  private @Nullable FileChannel channel;

  /** The identity of the locked file; null if the file system has no such thing. */
  private @Nullable Object key;

  /** Creates a lock that is not held yet. */
  BackupLock(Path directory) {
    this.directory = directory;
    this.file = directory.resolve(BackupDirectory.LOCK);
  }

  /**
   * Returns whether the locked file is still the one in the directory.
   *
   * @throws IOException if the file system cannot tell, as during a network outage
   */
  boolean isHeld() throws IOException {
    try {
      return channel != null && Objects.equals(key, readKey());
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  private @Nullable Object readKey() throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  /**
   * Creates the directory if it is absent, and locks it.
   *
   * @throws CommandException if another backup has the lock
   */
  void acquire() throws IOException {
    close();
    DurableFiles.createDirectory(directory.toAbsolutePath());
    FileChannel opened =
        DurableFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (opened.tryLock() != null) {
        key = readKey();
        channel = opened;
        return;
      }
    } catch (OverlappingFileLockException e) {
      // Another backup in this process has the lock.
    } finally {
      if (channel == null) {
        opened.close();
      }
    }
    throw new CommandException(
        ExitCode.DATA_UNUSABLE,
        directory
            + " is in use by another continuous backup: stop it, or choose another directory");
  }

  @Override
  public void close() throws IOException {
    FileChannel open = channel;
    channel = null;
    if (open != null) {
      open.close();
    }
  }
}
