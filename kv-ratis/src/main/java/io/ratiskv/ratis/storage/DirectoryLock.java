package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The lock on a data directory: an operating system lock on the file {@code lock}. It is released
 * when the process exits, even if it is killed. The file holds the pid of the last server, for
 * error messages. It is never deleted, because a lock on a deleted file excludes no other process.
 */
final class DirectoryLock implements Closeable {
  static final String FILE_NAME = "lock";

  private static final int MAX_PID_BYTES = 20;

  /**
   * The directories that this JVM has locked. Such a lock file must not be opened again: POSIX
   * releases all locks of a process on a file when the process closes any of its channels.
   */
  private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

  private final Path directory;
  private final FileChannel channel;
  private final @Nullable FileOwnership ownership;

  private DirectoryLock(Path directory, FileChannel channel, @Nullable FileOwnership ownership) {
    this.directory = directory;
    this.channel = channel;
    this.ownership = ownership;
  }

  /**
   * Locks a directory, which must exist, for writing. Until the lock is released, new files go to
   * the directory's owner: see {@link FileOwnership}.
   *
   * @throws DataDirectoryException if this process or another one has locked it
   * @throws IOException if the lock file can't be opened, or the file system has no locks
   */
  static DirectoryLock take(Path directory) throws IOException {
    return lock(directory, false);
  }

  /**
   * Locks a directory like {@link #take}, but writes nothing, so that it works on a read-only disk.
   * Other processes may do the same concurrently. The lock file must exist.
   */
  static DirectoryLock takeForReading(Path directory) throws IOException {
    return lock(directory, true);
  }

  private static DirectoryLock lock(Path directory, boolean isShared) throws IOException {
    Path realDirectory = directory.toRealPath();
    if (!HELD.add(realDirectory)) {
      throw inUse(
          directory, "this process, " + ProcessHandle.current().pid() + ", uses it already");
    }
    FileChannel channel = null;
    try {
      Path file = realDirectory.resolve(FILE_NAME);
      channel =
          isShared
              ? FileChannel.open(file, StandardOpenOption.READ)
              : DurableFiles.open(
                  file,
                  StandardOpenOption.CREATE,
                  StandardOpenOption.READ,
                  StandardOpenOption.WRITE);
      if (channel.tryLock(0, Long.MAX_VALUE, isShared) == null) {
        throw inUse(directory, holder(channel) + " has locked it");
      }
      if (!isShared) {
        channel.truncate(0);
        channel.write(US_ASCII.encode(ProcessHandle.current().pid() + "\n"));
      }
      return new DirectoryLock(
          realDirectory, channel, isShared ? null : FileOwnership.keep(realDirectory));
    } catch (IOException | RuntimeException e) {
      if (channel != null) {
        channel.close();
      }
      HELD.remove(realDirectory);
      throw e;
    }
  }

  private static String holder(FileChannel channel) throws IOException {
    if (channel.tryLock(0, Long.MAX_VALUE, true) != null) {
      return "a 'kv offline' command";
    }
    ByteBuffer bytes = ByteBuffer.allocate(MAX_PID_BYTES);
    try {
      channel.read(bytes, 0);
    } catch (IOException e) {
      // Windows lets no other process read a locked file.
    }
    String pid = US_ASCII.decode(bytes.flip()).toString().strip();
    // The holder may not have written its pid yet.
    return pid.isEmpty() ? "another process" : "process " + pid;
  }

  private static DataDirectoryException inUse(Path directory, String found) {
    return new DataDirectoryException(
        directory,
        "a data directory that no other server uses",
        found,
        "stop that server, or give each server its own data directory");
  }

  /** Releases the lock. A second call does nothing. */
  @Override
  public synchronized void close() throws IOException {
    if (channel.isOpen()) {
      if (ownership != null) {
        ownership.close();
      }
      channel.close();
      HELD.remove(directory);
    }
  }
}
