package io.ratiskv.it.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.ratis.thirdparty.com.google.gson.JsonParser;

/** The releases whose data this version opens, as {@code releases/keep} has recorded them. */
public enum Release {
  V0_1_0("0.1.0"),
  V0_2_0("0.2.0"),
  V0_3_0("0.3.0"),
  V0_4_0("0.4.0"),
  V0_5_0("0.5.0"),
  V0_6_0("0.6.0"),
  V0_7_0("0.7.0"),
  V0_8_0("0.8.0"),
  V0_9_0("0.9.0"),
  V0_10_0("0.10.0"),
  V0_11_0("0.11.0"),
  V0_12_0("0.12.0"),
  V0_13_0("0.13.0"),
  V0_14_0("0.14.0"),
  V0_15_0("0.15.0");

  /** The cluster name in the releases' data directories. The server id is n1. */
  static final String CLUSTER = "kept";

  private static final Path RELEASES = Path.of("releases").toAbsolutePath();

  private final String version;

  Release(String version) {
    this.version = version;
  }

  /** Returns the latest release, which is the only one whose programs the tests run. */
  public static Release previous() {
    return Collections.max(List.of(values()));
  }

  public Path file(String name) {
    return RELEASES.resolve(version).resolve(name);
  }

  /** Returns {@code ratis-kv.jar} or {@code integrations.jar}; see {@link #built}. */
  public Path jar(String name) throws IOException {
    return built().resolve(name);
  }

  /**
   * Returns the directory in which {@code releases/build} keeps the release's programs. The full
   * level fills it before any test starts; a test that is selected by name fills it here. A
   * checkout without the release's commit skips the test.
   */
  private Path built() throws IOException {
    if (this != previous()) {
      throw new IllegalStateException("only the data of release " + version + " is supported");
    }
    String script = RELEASES.resolve("build").toString();
    String printed = Shell.run("bash", script, maven(), localRepository()).strip();
    String missing = "this checkout lacks the commit of release " + version;
    assumeFalse(printed.contains(missing), missing);
    return Path.of(printed.substring(printed.lastIndexOf('\n') + 1));
  }

  private static String maven() {
    String home = System.getProperty("maven.home");
    return home == null ? "mvn" : Path.of(home, "bin", "mvn").toString();
  }

  private static String localRepository() {
    return "-Dmaven.repo.local="
        + System.getProperty(
            "localRepository", System.getProperty("user.home") + "/.m2/repository");
  }

  /** Returns the deliberate differences from the previous release that start with the prefix. */
  public static List<String> exceptions(String prefix) throws IOException {
    return Files.readAllLines(RELEASES.resolve("exceptions.txt")).stream()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.split(" \\| ", -1)[0])
        .toList();
  }

  /** Returns the name prefixes of the data that was recorded, one for each engine. */
  List<String> recordings() {
    return Files.exists(file("rocksdb-data.zip")) ? List.of("", "rocksdb-") : List.of("");
  }

  /** Returns the contents of recorded data, as {@code kv scan --json} prints them. */
  List<String> contents(String recording) throws IOException {
    return withCurrentEscapes(Files.readAllLines(file(recording + "contents.jsonl")));
  }

  /** Returns equal JSON lines in today's spelling. Releases up to 0.14.0 used other escapes. */
  static List<String> withCurrentEscapes(List<String> lines) {
    return lines.stream().map(line -> JsonParser.parseString(line).toString()).toList();
  }

  /** Returns what {@code kv history --json} printed for the recorded continuous backup. */
  List<String> history(String recording) throws IOException {
    return gzippedLines(recording + "history.jsonl.gz");
  }

  /** Returns what {@code kv history --compact} printed, from release 0.9.0 on. */
  List<String> compactHistory(String recording) throws IOException {
    return gzippedLines(recording + "compact.jsonl.gz");
  }

  private List<String> gzippedLines(String name) throws IOException {
    try (InputStream in = new GZIPInputStream(Files.newInputStream(file(name)))) {
      return new String(in.readAllBytes(), UTF_8).lines().toList();
    }
  }

  /** Returns the class path of the release and its original libraries; see {@link #built}. */
  String classPath() throws IOException {
    Path built = built();
    try (Stream<Path> libraries = Files.list(built.resolve("lib"))) {
      return Stream.concat(Stream.of(built.resolve("ratis-kv.jar")), libraries)
          .map(Path::toString)
          .collect(Collectors.joining(File.pathSeparator));
    }
  }

  /** Starts the release's {@code kv} command, with both output streams in {@code output}. */
  public Process start(List<String> arguments, Path output) throws IOException {
    return new ProcessBuilder(KvProgram.command(classPath(), arguments))
        .redirectErrorStream(true)
        .redirectOutput(output.toFile())
        .start();
  }

  /** Copies a recorded data directory to a new directory. */
  void copyData(String recording, Path to) throws IOException {
    unpack(recording + "data.zip", to);
  }

  /** Unpacks a recorded file into a new directory. */
  void unpack(String name, Path to) throws IOException {
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(file(name)))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = to.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
      }
    }
  }

  @Override
  public String toString() {
    return version;
  }
}
