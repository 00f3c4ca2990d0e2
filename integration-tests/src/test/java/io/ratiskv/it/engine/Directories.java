package io.ratiskv.it.engine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Stream;

/** Lists and copies data directories. */
final class Directories {
  private Directories() {}

  /** Returns the regular files below a directory, relative to it and in order. */
  static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).map(directory::relativize).sorted().toList();
    }
  }

  /** Copies a directory to a path that does not exist yet. */
  static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }

  /** Returns the open log segment in the directory of a Raft group. */
  static Path openSegment(Path group) throws IOException {
    return Servers.list(group.resolve("current")).stream()
        .filter(file -> file.getFileName().toString().startsWith("log_inprogress_"))
        .findAny()
        .orElseThrow();
  }

  /** Returns the index in a commit record; -1 if there is none. */
  static long recorded(Path record) throws IOException {
    return Files.exists(record)
        ? Long.parseLong(Files.readAllLines(record).get(1).substring("index=".length()))
        : -1;
  }
}
