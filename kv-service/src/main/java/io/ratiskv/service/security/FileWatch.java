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
 * What was read from some files. They are read again when they have changed, by their time, length
 * or inode. If they can't be used, perhaps because only one has been replaced yet, what was read
 * before stays in use, and the next look tries again.
 */
final class FileWatch<T> {
  private static final Logger LOG = LoggerFactory.getLogger(FileWatch.class);

  private final String name;
  private final List<Path> files;
  private final Reader<T> reader;
  private volatile T content;

  /** Used by one thread, as the next one. */
  private List<State> states;

  private boolean failed;

  interface Reader<T> {
    /** Reads the files. The message of the exception names the wrong one. */
    T read() throws IOException;
  }

  private record State(long modifiedMillis, long bytes, @Nullable Object inode) {}

  /** Reads the files for the first time. */
  FileWatch(String name, List<Path> files, Reader<T> reader) throws IOException {
    this.name = name;
    this.files = files;
    this.reader = reader;
    // Before reading, so that changes meanwhile aren't missed.
    this.states = states();
    this.content = reader.read();
  }

  /** Any thread may ask. */
  T content() {
    return content;
  }

  /** To be called by one thread. */
  void look() {
    List<State> before = states;
    states = states();
    boolean changed = !states.equals(before);
    if (changed || failed) {
      try {
        content = reader.read();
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
