package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Runs the commands in the manuals against the archive that the build creates. */
final class ManualShell {
  /** The operations manual starts over a hundred JVMs, while other tests use the CPUs. */
  static final int MINUTES_PER_PAGE = 15;

  private final Path folder;
  private final int firstPort;

  private ManualShell(Path folder, int firstPort) {
    this.folder = folder;
    this.firstPort = firstPort;
  }

  /**
   * Unpacks the archive and creates the class data archives, which halve each command's time. The
   * pages unpack the same files again on top of this installation. As in a clone, {@code ./kv} runs
   * it.
   *
   * @param firstPort see {@link Ports#freeBlock}
   */
  static ManualShell install(Path folder, int firstPort) throws IOException, InterruptedException {
    Bash.run(
        folder,
        "cp \"$1\" .; tar -xzf \"$1\"; ln -s ratis-kv-*/bin/kv .; ./kv --create-class-archive",
        Packages.ARCHIVE);
    return new ManualShell(folder, firstPort);
  }

  /** Runs all commands of pages in the docs directory in one shell, and checks their output. */
  void runCommands(String... pages) throws Exception {
    StringBuilder text = new StringBuilder();
    for (String page : pages) {
      assumeThat(!page.equals("http.md") || Programs.isOnPath("curl")).as("curl").isTrue();
      text.append(Files.readString(Path.of("../../docs", page)));
    }
    runCommands(Manual.read(text.toString()));
  }

  /** Runs all commands in one shell, and checks their output. */
  void runCommands(Manual manual) throws Exception {
    assertThat(manual.commands()).hasSizeGreaterThan(3);
    for (Manual.Program program : manual.programs()) {
      Files.writeString(folder.resolve(program.name()), program.source());
    }

    String failure = run(script(manual));

    for (int i = 0; i < manual.commands().size(); i++) {
      Manual.Command command = manual.commands().get(i);
      assertThat(printed(i)).as(command.line() + failure).exists();
      if (!command.printed().isEmpty()) {
        assertThat(lines(printed(i))).as(command.line() + failure).matches(command.pattern());
      }
    }
    assertThat(failure).isEmpty();
  }

  /** Returns a command's output without the JVM's Netty warnings, and with a final newline. */
  private static String lines(Path printed) throws IOException {
    String text = Files.readString(printed).replaceAll("(?m)^(WARNING: .*\n)+\n?", "");
    return text.isEmpty() || text.endsWith("\n") ? text : text + "\n";
  }

  private Path printed(int command) {
    return folder.resolve("printed." + command);
  }

  /**
   * Returns a script that runs all commands in one shell and exits at the first failure. Like a
   * reader's shell it has no {@code set -e}, which would stop a loop that does not check for errors
   * itself.
   */
  private String script(Manual manual) throws IOException {
    StringBuilder script = new StringBuilder("set -u\n");
    // The pages share a directory, so remove what the previous page left.
    script.append("rm -rf enough kv-data*\n");
    // Stop a background writer first, or it would wait for servers that are gone.
    script.append("end() { touch enough; [ -z \"${load:-}\" ] || wait $load; ");
    script.append("kill $(jobs -p) 2> /dev/null; wait; }\n");
    script.append("trap 'end || true' EXIT\n");
    int port = Ports.freeBlock(firstPort);
    for (int i = 0; i < manual.commands().size(); i++) {
      String line = manual.commands().get(i).line();
      if (line.startsWith("./kv dev")) {
        script.append(inFirstTerminal(line, printed(i), port));
        continue;
      }
      if (line.startsWith("kv dev")) {
        script.append(elsewhere("export KV_ENDPOINTS=${KV_ENDPOINTS:-127.0.0.1:7001}\n", port));
      }
      script.append("{\n").append(elsewhere(line, port)).append("\n} > ").append(printed(i));
      script.append(" 2>&1 || exit\n");
      if (line.startsWith("kv dev")) {
        script.append(
            "until kv status > status.txt 2>&1; do kill -0 $! || exit; sleep 0.2; done\n");
      }
    }
    return script.toString();
  }

  /**
   * Returns the commands that stand in for a terminal with {@code kv dev} in the foreground. They
   * stop its previous cluster, and wait until the new one has printed its instructions.
   */
  private static String inFirstTerminal(String line, Path printed, int port) {
    return """
    [ -z "${dev:-}" ] || { kill $dev; wait $dev; } || exit
    export KV_ENDPOINTS=%1$s
    : > %3$s
    %2$s >> %3$s 2>&1 & dev=$!
    until grep -q Ctrl-C %3$s; do kill -0 $dev || { cat %3$s; exit 1; }; sleep 0.1; done
    """
        .formatted(
            elsewhere("127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003", port),
            elsewhere(line, port),
            printed);
  }

  /**
   * Replaces the manual's default ports, which may be in use, with free ones. The data directory of
   * {@code kv dev} is named after its port.
   */
  private static String elsewhere(String line, int port) {
    return line.replace("kv dev", "kv dev --port " + (port + 1))
        .replace("kv-data/", "kv-data-" + (port + 1) + "/")
        .replace(":700", ":" + port / 10)
        .replace(":710", ":" + (port / 10 + 10))
        .replace(":720", ":" + (port / 10 + 20));
  }

  /** Runs a script, and returns a description of its failure, or an empty string. */
  String run(String script) throws IOException, InterruptedException {
    Path log = folder.resolve("script.log");
    Path file = Files.writeString(folder.resolve("script.sh"), script);
    ProcessBuilder builder =
        Programs.builder("bash", file.toString())
            .directory(folder.toFile())
            .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    // These processes live for seconds, so the optimizing compiler would only waste CPU time.
    builder
        .environment()
        .put(
            "KV_JAVA_OPTS",
            "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5");
    Process process = builder.start();
    try {
      boolean ended = process.waitFor(MINUTES_PER_PAGE, TimeUnit.MINUTES);
      String how = ended ? "ended with " + process.exitValue() : "did not end";
      return ended && process.exitValue() == 0
          ? ""
          : "; the script " + how + ": " + Files.readString(log);
    } finally {
      process.destroy();
    }
  }
}
