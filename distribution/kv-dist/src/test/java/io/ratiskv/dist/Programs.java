package io.ratiskv.dist;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** Detects and starts the programs that are installed on this machine. */
final class Programs {
  private Programs() {}

  /** Returns a builder for a process that inherits none of the developer's settings for kv. */
  static ProcessBuilder builder(String... command) {
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().keySet().removeIf(name -> name.startsWith("KV_"));
    return builder;
  }

  /** Returns whether the program is on the PATH. */
  static boolean isOnPath(String program) {
    return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
        .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
  }
}
