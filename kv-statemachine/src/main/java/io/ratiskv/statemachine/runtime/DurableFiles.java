package io.ratiskv.statemachine.runtime;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.SyncFailedException;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import org.apache.ratis.util.FileUtils;

/**
 * Creates and changes files and directories durably: once a method returns, its change survives a
 * power failure. Only the owner gets permissions, if the file system has POSIX permissions.
 */
public final class DurableFiles {
  private static final int BUFFER_BYTES = 1 << 16;
  private static final FileAttribute<?>[] NO_ATTRIBUTES = {};

  private DurableFiles() {}

  /** Writes the content of a file. */
  @FunctionalInterface
  public interface Content {
    void writeTo(OutputStream out) throws IOException;
  }

  /** Creates {@code directory} and any missing parents. */
  public static void createDirectory(Path directory) throws IOException {
    if (Files.exists(directory)) {
      return;
    }
    if (directory.getParent() != null) {
      createDirectory(directory.getParent());
    }
    try {
      Files.createDirectory(directory, attributes(directory, "rwx------"));
    } catch (FileAlreadyExistsException e) {
      // Another process created it first. The directory lock decides which process may use it.
      if (!Files.isDirectory(directory)) {
        throw e;
      }
    }
    forceParent(directory);
  }

  public static FileChannel open(Path file, OpenOption... options) throws IOException {
    return FileChannel.open(file, Set.of(options), attributes(file, "rw-------"));
  }

  /**
   * Atomically replaces the content of {@code file}: a crash leaves either the old or the new
   * content.
   */
  public static void replace(Path file, Path temporary, byte[] content) throws IOException {
    write(temporary, out -> out.write(content));
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    forceParent(file);
  }

  /**
   * Writes and fsyncs a file, but not its directory entry. A crash during the call may leave a
   * partial file.
   */
  public static void write(Path file, Content content) throws IOException {
    try (FileChannel channel =
        open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES);
      content.writeTo(out);
      out.flush();
      channel.force(true);
    }
  }

  /**
   * Writes a large file like {@link #write}, on a disk that a running server may use. The file
   * reaches the disk in small steps, so that it does not delay the log; see {@link Writeback}.
   */
  public static void writeInSteps(Path file, Content content) throws IOException {
    Writeback writeback = new Writeback(file);
    write(file, out -> content.writeTo(writeback.pacing(out)));
    writeback.checkStream(true);
  }

  /**
   * Writes the same content to one or more files, and produces it only once. Also fsyncs their
   * directory entries. A crash during the call may leave partial files.
   */
  public static void createCopies(List<Path> files, Content content) throws IOException {
    List<Path> others = files.subList(1, files.size());
    write(
        files.get(0),
        others.isEmpty()
            ? content
            : first -> createCopies(others, rest -> content.writeTo(both(first, rest))));
    forceParent(files.get(0));
  }

  private static OutputStream both(OutputStream one, OutputStream other) {
    return new OutputStream() {
      @Override
      public void write(int b) throws IOException {
        one.write(b);
        other.write(b);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        one.write(bytes, offset, length);
        other.write(bytes, offset, length);
      }
    };
  }

  /**
   * Fsyncs {@code directory}, which makes its entries durable.
   *
   * @throws SyncFailedException if the directory can be opened, but the fsync fails
   */
  public static void forceDirectory(Path directory) throws IOException {
    // Non-POSIX systems cannot open a directory as a file, and need no fsync for it.
    if (isPosix(directory)) {
      try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
        forceDirectory(directory, channel);
      }
    }
  }

  private static void forceDirectory(Path directory, FileChannel channel) throws IOException {
    try {
      channel.force(true);
    } catch (ClosedChannelException e) {
      // An interrupt, which says nothing about the disk.
      throw e;
    } catch (IOException e) {
      IOException failure =
          new SyncFailedException(
              ("cannot fsync the directory %s: %s. Unless the disk is full or failing, its file"
                      + " system cannot make new files durable, like some shared folders; choose a"
                      + " directory on a local disk or a volume")
                  .formatted(directory, e.getMessage()));
      failure.initCause(e);
      throw failure;
    }
  }

  /** Deletes {@code top} and everything in it, if it exists. */
  public static void deleteTree(Path top) throws IOException {
    FileUtils.deleteFully(top);
    forceParent(top);
  }

  /** Fsyncs the parent directory, which makes the directory entry of {@code path} durable. */
  public static void forceParent(Path path) throws IOException {
    Path parent = path.getParent();
    if (parent != null) {
      forceDirectory(parent);
    }
  }

  /** Returns whether anyone but the owner has any permission. */
  public static boolean isAccessibleToOthers(Path path) throws IOException {
    return isPosix(path) && !permissions(path).endsWith("------");
  }

  /** Removes all group and other permissions. Only the owner may do this. */
  public static void restrictToOwner(Path path) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwx------"));
  }

  /** Returns the POSIX permissions, for example {@code rwxr-x---}. */
  public static String permissions(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  private static FileAttribute<?>[] attributes(Path path, String permissions) {
    if (!isPosix(path)) {
      return NO_ATTRIBUTES;
    }
    return new FileAttribute<?>[] {
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
    };
  }

  private static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
