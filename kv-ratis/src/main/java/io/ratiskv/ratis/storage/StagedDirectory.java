package io.ratiskv.ratis.storage;

import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A temporary directory whose content moves to a target once it is complete. Closing it, or a
 * signal such as SIGTERM, deletes what was not published.
 *
 * <p>An absent target appears atomically. An existing one is filled from inside, one child at a
 * time, because it may be a mount point or a symbolic link, or have a parent that is not writable.
 */
final class StagedDirectory implements Closeable {
  private static final String PARTIAL = "restore.partial-";

  /** What a new volume has, and the temporary directories of this or of a killed attempt. */
  private static final Pattern IGNORED =
      Pattern.compile("lost\\+found|(restore\\.partial|kv-replay|kv-offline)-\\d+(-discarded)?");

  private final Path target;
  private final Path path;
  private final Thread atExit = new Thread(this::discardAtExit, "kv-discard");

  /** Creates the directory for an absolute, normalized target. */
  StagedDirectory(Path target) throws IOException {
    this.target = target;
    Path scratch = scratch(target);
    if (scratch.equals(target)) {
      for (String name : names(target)) {
        if (name.startsWith(PARTIAL)) {
          discard(target.resolve(name));
        }
      }
      path = Files.createTempDirectory(target, PARTIAL);
    } else {
      DurableFiles.createDirectory(scratch);
      path = Files.createTempDirectory(scratch, target.getFileName() + ".partial-");
    }
    try {
      Runtime.getRuntime().addShutdownHook(atExit);
    } catch (IllegalStateException e) {
      Files.delete(path);
      throw e;
    }
  }

  /** Returns where temporary directories for an absolute, normalized target belong. */
  static Path scratch(Path target) {
    Path parent = target.getParent();
    boolean isInside =
        Files.isDirectory(target)
            && (Files.isWritable(target) || parent == null || !Files.isWritable(parent));
    return isInside || parent == null ? target : parent;
  }

  static boolean isAbsentOrEmpty(Path target) throws IOException {
    return !Files.exists(target) || names(target).stream().allMatch(IGNORED.asMatchPredicate());
  }

  private static List<String> names(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  Path path() {
    return path;
  }

  /** Moves the content to the target, durably. A signal waits for this. */
  synchronized void publish() throws IOException {
    DurableFiles.forceDirectory(path);
    if (path.startsWith(target)) {
      for (String name : names(path)) {
        Files.move(path.resolve(name), target.resolve(name), StandardCopyOption.ATOMIC_MOVE);
      }
    } else {
      Files.move(path, target, StandardCopyOption.ATOMIC_MOVE);
    }
    DurableFiles.forceParent(path);
  }

  private synchronized void discardAtExit() {
    try {
      discard(path);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Renames a directory first, so that its writer cannot publish it while it is partly deleted. */
  private static void discard(Path partial) throws IOException {
    String name = partial.getFileName().toString().replaceFirst("(-discarded)?$", "-discarded");
    try {
      DurableFiles.deleteTree(
          Files.move(partial, partial.resolveSibling(name), StandardCopyOption.ATOMIC_MOVE));
    } catch (NoSuchFileException e) {
      // Its writer has published or deleted it.
    }
  }

  @Override
  public synchronized void close() throws IOException {
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException e) {
      // The JVM is shutting down, and has started the hook.
    }
    DurableFiles.deleteTree(path);
  }
}
