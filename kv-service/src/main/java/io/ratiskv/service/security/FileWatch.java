package io.ratiskv.service.security;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a value loaded from files, and reloads it when their modification time, size or inode
 * changes. If the reload fails, for example because only one file has been replaced so far, the
 * previous value stays in use, and the next poll retries.
 */
final class FileWatch<T> {
  private static final Logger LOG = LoggerFactory.getLogger(FileWatch.class);

  private final String name;
  private final List<Path> files;
  private final Reader<T> reader;
  private volatile T content;

  private volatile boolean failed;

  /** Confined to the polling thread. */
  private List<State> states;

  interface Reader<T> {
    /**
     * Reads the files. An exception's message names the unusable file.
     *
     * @param previous the value in use; null for the first read
     */
    T read(@Nullable T previous) throws IOException;
  }

  private record State(long modifiedMillis, long bytes, @Nullable Object inode) {}

  /** Reads the files for the first time. */
  FileWatch(String name, List<Path> files, Reader<T> reader) throws IOException {
    this.name = name;
    this.files = files;
    this.reader = reader;
    // Record the attributes before reading, so that a concurrent change is not missed.
    this.states = states();
    this.content = reader.read(null);
  }

  /** Returns the latest value that loaded successfully. Thread-safe. */
  T content() {
    return content;
  }

  /** Returns whether the last reload failed. Thread-safe. */
  boolean hasFailed() {
    return failed;
  }

  /** Reloads the value if a file has changed or the last reload failed. Not thread-safe. */
  void poll() {
    List<State> before = states;
    states = states();
    boolean changed = !states.equals(before);
    if (changed || failed) {
      try {
        content = reader.read(content);
        failed = false;
        LOG.info("reloaded {}", name);
      } catch (IOException | RuntimeException e) {
        failed = true;
        if (changed) {
          LOG.warn("cannot reload {}: {}; keeping the previous version", name, e.getMessage());
        }
      }
    }
  }

  private List<State> states() {
    List<State> now = new ArrayList<>();
    for (Path file : files) {
      try {
        BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
        now.add(new State(found.lastModifiedTime().toMillis(), found.size(), found.fileKey()));
      } catch (IOException e) {
        now.add(new State(-1, -1, null));
      }
    }
    return now;
  }
}
