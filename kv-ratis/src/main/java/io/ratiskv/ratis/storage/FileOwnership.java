package io.ratiskv.ratis.storage;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.ShellQuoting;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.UserPrincipal;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the files that root creates in another user's data directory to that user, who could not
 * open them otherwise. Rejecting root is no alternative: {@code sudo kv server} looks the same as
 * root in a container with a user's volume.
 *
 * <p>Ratis and RocksDB create files at any time, so the transfer runs after each new file, when the
 * JVM shuts down, and on {@link #close}. Failures are only logged. Linux only. Thread-safe.
 */
final class FileOwnership implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FileOwnership.class);
  private static final Path PROCESS = Path.of("/proc/self");
  private static final String OF_FILE_SYSTEM = "lost+found";

  /** Our lock file, Ratis's and RocksDB's. Opening and closing one would release its lock. */
  private static final Set<String> LOCKS = Set.of(DirectoryLock.FILE_NAME, "in_use.lock", "LOCK");

  private final Path directory;
  private final UserPrincipal root;
  private final PosixFileAttributes wanted;
  private final Thread atExit = new Thread(() -> transfer(null), "kv-ownership-exit");
  private final Thread watcher = DaemonThreads.named("kv-ownership").newThread(this::watch);
  private boolean hasWarned;

  private FileOwnership(Path directory) throws IOException {
    this.directory = directory;
    root = Files.getOwner(PROCESS);
    wanted = Files.readAttributes(directory, PosixFileAttributes.class);
  }

  /** Starts the transfers if root runs in another user's directory; otherwise returns null. */
  static @Nullable FileOwnership keep(Path directory) throws IOException {
    if (!Files.exists(PROCESS) || !belongsToRoot(PROCESS) || belongsToRoot(directory)) {
      return null;
    }
    FileOwnership ownership = new FileOwnership(directory);
    LOG.warn(
        "running as root in {}; its files will belong to its owner, {}",
        directory,
        ownership.wanted.owner());
    Runtime.getRuntime().addShutdownHook(ownership.atExit);
    ownership.watcher.start();
    return ownership;
  }

  private static boolean belongsToRoot(Path path) throws IOException {
    return Files.getAttribute(path, "unix:uid").equals(0);
  }

  /** Logs the remedy if a file is unreadable, as after root was killed just before a transfer. */
  static void warnIfUnreadable(Path directory) {
    File[] files = directory.toFile().listFiles((in, name) -> !name.equals(OF_FILE_SYSTEM));
    String quoted = ShellQuoting.quote(directory.toString());
    unreadable(files)
        .findFirst()
        .ifPresent(file ->
            LOG.warn(
                "cannot read {}. If another user created it, run as root: chown -R --reference={} {}",
                file,
                quoted,
                quoted));
  }

  private static Stream<File> unreadable(File @Nullable [] files) {
    return Stream.of(files == null ? new File[0] : files)
        .filter(file -> !Files.isSymbolicLink(file.toPath()))
        .flatMap(file -> file.canRead() ? unreadable(file.listFiles()) : Stream.of(file));
  }

  private void watch() {
    try (WatchService created = directory.getFileSystem().newWatchService()) {
      while (true) {
        transfer(created);
        WatchKey changed = created.take();
        changed.pollEvents();
        changed.reset();
      }
    } catch (IOException e) {
      warnOnce(directory, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Transfers all files, and registers all directories with {@code created} unless it is null. */
  private synchronized void transfer(@Nullable WatchService created) {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      if (!(files instanceof SecureDirectoryStream<Path> secure)) {
        throw new IOException("this platform cannot traverse a directory without following links");
      }
      transferAll(directory, secure, created);
    } catch (IOException | DirectoryIteratorException e) {
      warnOnce(directory, e);
    }
  }

  /** Works relative to open directories, so that a symbolic link cannot redirect the traversal. */
  private void transferAll(
      Path parent, SecureDirectoryStream<Path> files, @Nullable WatchService created)
      throws IOException {
    if (created != null) {
      parent.register(created, StandardWatchEventKinds.ENTRY_CREATE);
    }
    for (Path file : files) {
      try {
        transferOne(files, file, created);
      } catch (NoSuchFileException e) {
        // The server has just deleted or renamed it.
      } catch (IOException e) {
        warnOnce(file, e);
      }
    }
  }

  private void transferOne(
      SecureDirectoryStream<Path> parent, Path file, @Nullable WatchService created)
      throws IOException {
    Path name = requireNonNull(file.getFileName());
    PosixFileAttributeView view =
        LOCKS.contains(name.toString())
            ? Files.getFileAttributeView(
                file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
            : parent.getFileAttributeView(
                name, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    PosixFileAttributes found = view.readAttributes();
    if (found.isSymbolicLink() && Files.isDirectory(file)) {
      warnOnce(file, "symbolic links are not followed", file.toRealPath());
    }
    if (found.isSymbolicLink() || found.isOther() || name.endsWith(OF_FILE_SYSTEM)) {
      return;
    }
    if (found.owner().equals(root) && (found.isDirectory() || hasOneName(file))) {
      view.setOwner(wanted.owner());
      view.setGroup(wanted.group());
    }
    if (found.isDirectory()) {
      try (SecureDirectoryStream<Path> files =
          parent.newDirectoryStream(name, LinkOption.NOFOLLOW_LINKS)) {
        transferAll(file, files, created);
      }
    }
  }

  /** Returns false for a hard link, whose other name may be outside the data directory. */
  private static boolean hasOneName(Path file) throws IOException {
    return (Integer) Files.getAttribute(file, "unix:nlink", LinkOption.NOFOLLOW_LINKS) <= 1;
  }

  private void warnOnce(Path file, Exception failure) {
    warnOnce(file, failure.toString(), directory);
  }

  private synchronized void warnOnce(Path file, String reason, Path toRepair) {
    if (!hasWarned) {
      hasWarned = true;
      LOG.warn(
          "cannot give {} to {}: {}. Run 'chown -R' on {} before that user starts the server",
          file,
          wanted.owner(),
          reason,
          ShellQuoting.quote(toRepair.toString()));
    }
  }

  /** Transfers the files for the last time. */
  @Override
  public void close() {
    watcher.interrupt();
    transfer(null);
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException e) {
      // The JVM is shutting down, and has started the hook.
    }
  }
}
