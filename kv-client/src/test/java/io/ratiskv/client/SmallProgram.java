package io.ratiskv.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs a part of a test that needs a JVM with its own options. */
final class SmallProgram {
  private SmallProgram() {}

  /** Runs a main class to its end, and returns all that it has printed. */
  static String run(Class<?> main, String... options) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options));
    command.add("-XX:TieredStopAtLevel=1");
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    Process program = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      return new String(program.getInputStream().readAllBytes(), UTF_8);
    } finally {
      program.destroyForcibly();
    }
  }
}
