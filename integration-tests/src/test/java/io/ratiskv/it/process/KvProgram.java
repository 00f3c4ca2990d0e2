package io.ratiskv.it.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.InProcessKv;
import io.ratiskv.cli.console.Shell;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Runs {@code kv} in a separate process, from the classes of this build.
 *
 * <p>The tests start hundreds of servers. Like the launcher, they use a class data sharing archive,
 * which halves the startup time.
 */
final class KvProgram {
  private static final String MAIN = "io.ratiskv.cli.Kv";
  private static final List<String> JVM =
      List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");
  private static final Path HERE = Path.of("").toAbsolutePath();
  private static final List<String> ARCHIVE = archive();

  private KvProgram() {}

  /** The exit code of a command, and its combined standard output and error. */
  record Result(int exitCode, String output) {}

  /** Returns the class path of this build's libraries and modules, without the test classes. */
  static String classPath() {
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
        .filter(entry -> !Path.of(entry).toAbsolutePath().startsWith(HERE))
        .collect(Collectors.joining(File.pathSeparator));
  }

  /** Returns the command that runs {@code kv} from this class path with these arguments. */
  static List<String> command(String classPath, List<String> arguments) {
    List<String> flags = new ArrayList<>(ARCHIVE);
    String logging = System.getProperty("logback.configurationFile");
    if (logging != null) {
      flags.add("-Dlogback.configurationFile=" + logging);
    }
    return command(flags, classPath, arguments);
  }

  /** Runs {@code kv} and waits for it to exit; fails after two minutes. */
  static Result run(String... arguments) throws IOException {
    Path output = Files.createTempFile("kv-", ".out");
    try {
      Process process = start(output, arguments);
      boolean ended = process.waitFor(2, TimeUnit.MINUTES);
      process.destroyForcibly().waitFor();
      String printed = Files.readString(output);
      if (!ended) {
        throw new AssertionError("kv " + List.of(arguments) + " did not end: " + printed);
      }
      return new Result(process.exitValue(), printed);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    } finally {
      Files.delete(output);
    }
  }

  /** Runs {@code kv} in this JVM. The output includes standard error only after a failure. */
  static Result runInProcess(Map<String, String> environment, String... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Shell shell =
        new Shell(
            InputStream.nullInputStream(),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            environment,
            false,
            false,
            "kv");
    int exitCode = InProcessKv.run(shell, arguments);
    return new Result(exitCode, out.toString(UTF_8) + (exitCode == 0 ? "" : err.toString(UTF_8)));
  }

  /** Starts {@code kv}, with both output streams in {@code output}. */
  static Process start(Path output, String... arguments) throws IOException {
    return new ProcessBuilder(command(classPath(), List.of(arguments)))
        .redirectErrorStream(true)
        .redirectOutput(output.toFile())
        .start();
  }

  private static List<String> command(
      List<String> flags, String classPath, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM);
    // The launcher sets these too. Without them, the output includes JVM warnings about Netty.
    command.add("--enable-native-access=ALL-UNNAMED");
    command.add("--sun-misc-unsafe-memory-access=allow");
    command.addAll(flags);
    command.addAll(List.of("-cp", classPath, MAIN));
    command.addAll(arguments);
    return command;
  }

  /**
   * Creates the class archive and returns the flags that use it. Returns no flags if the class path
   * has directories, which Java can't archive.
   */
  private static List<String> archive() {
    boolean jars =
        Arrays.stream(classPath().split(File.pathSeparator, -1))
            .allMatch(entry -> Files.isRegularFile(Path.of(entry)));
    if (!jars) {
      return List.of();
    }
    try {
      Path file = Files.createDirectories(Path.of("target")).resolve(Leftovers.name("classes.jsa"));
      file.toFile().deleteOnExit();
      List<String> flags = List.of("-XX:ArchiveClassesAtExit=" + file.toAbsolutePath());
      Process process =
          new ProcessBuilder(command(flags, classPath(), List.of("selftest")))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      // Wait generously: without the archive, every later start takes twice as long.
      process.waitFor(3, TimeUnit.MINUTES);
      process.destroyForcibly().waitFor();
      return Files.exists(file)
          ? List.of(
              "-XX:SharedArchiveFile=" + file.toAbsolutePath(),
              "-Xshare:auto",
              "-Xlog:cds=off",
              "-Xlog:cds+dynamic=off")
          : List.of();
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
