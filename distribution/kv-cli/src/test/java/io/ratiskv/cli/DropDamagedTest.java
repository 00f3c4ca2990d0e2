package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Forks what a crash leaves of a single server, which appended two words before a snapshot and
 * three after.
 */
@Slow
@SuppressWarnings("try")
class DropDamagedTest {
  private static final List<Integer> PORTS = FreePorts.next(2);
  private static final String ENDPOINT = "127.0.0.1:" + PORTS.get(0);
  private static final String PEER = "127.0.0.1:" + PORTS.get(1);
  private static final Map<Engine, Long> THIRD_VERSION = new EnumMap<>(Engine.class);

  @TempDir static Path originals;
  @TempDir Path directory;

  @BeforeAll
  static void write() throws IOException {
    for (Engine engine : Engine.values()) {
      try (var _ = start(originals.resolve("live-" + engine), engine);
          KvClient kv = client();
          KvAdmin admin = KvAdmin.withTimeout(Duration.ofMinutes(1))) {
        kv.append("words", "FIRST ");
        kv.append("words", "SECOND ");
        admin.snapshot(ENDPOINT);
        THIRD_VERSION.put(engine, kv.append("words", "THIRD ").version());
        kv.append("words", "FOURTH ");
        kv.append("words", "FIFTH ");
        copy(originals.resolve("live-" + engine), originals.resolve(engine.name()));
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void theForkKeepsTheWritesBeforeTheDamageAndNamesTheLoss(Engine engine) throws IOException {
    Path data = copy(engine, "data");
    damage(data, "log_.*", "FIRST");
    damage(data, "log_.*", "FOURTH");
    assertThatThrownBy(() -> start(data, engine).close()).hasMessageContaining("--drop-damaged");
    assertThat(fork("--from", data.toString()).err()).contains("--drop-damaged");
    List<String> before = files(data);

    Run run = fork("--from", data.toString(), "--drop-damaged");

    assertThat(run.exitCode()).as(run.err()).isZero();
    assertThat(run.out())
        .contains("dropped the log from entry", "up to version " + THIRD_VERSION.get(engine) + ".");
    assertThat(files(data)).isEqualTo(before);
    assertThat(forkedWords(engine)).isEqualTo("FIRST SECOND THIRD ");
  }

  @Test
  void theDirectoryWithTheLongestIntactPartIsTaken() throws IOException {
    List<String> words = new ArrayList<>(List.of("--drop-damaged"));
    for (String word : List.of("THIRD", "FIFTH", "FOURTH", "none")) {
      Path data = copy(Engine.MEMORY, word);
      damage(data, word.equals("none") ? "snapshot\\..*\\d" : "log_.*", word);
      words.addAll(List.of("--from", data.toString()));
    }

    Run run = fork(words.toArray(String[]::new));

    assertThat(run.out()).containsPattern("FIFTH: last intact entry .*; taken");
    assertThat(forkedWords(Engine.MEMORY)).isEqualTo("FIRST SECOND THIRD FOURTH ");
  }

  @Test
  void theConclusionCountsTheLaterWritesOfACopyThatIsNotTaken() throws IOException {
    Path older = copy(Engine.MEMORY, "older");
    Path newer = copy(Engine.MEMORY, "newer");
    try (var _ = start(newer, Engine.MEMORY);
        KvClient kv = client()) {
      kv.append("words", "SIXTH ");
    }
    damage(newer, "log_.*", "THIRD");

    Run run = fork("--from", newer.toString(), "--from", older.toString(), "--drop-damaged");

    assertThat(run.out())
        .containsPattern("older: last intact entry .*; taken")
        .contains("Any later writes are lost")
        .doesNotContain("no later write");
  }

  @Test
  void aPlainForkTakesACopyWhoseRecordIsNewerThanItsLogAndWarns() throws IOException {
    Path early = copy(Engine.MEMORY, "early");
    Path late = copy(Engine.MEMORY, "late");
    try (var _ = start(late, Engine.MEMORY);
        KvClient kv = client()) {
      kv.append("words", "SIXTH ");
    }
    Path record =
        walk(late).stream().filter(file -> file.endsWith("committed")).findAny().orElseThrow();
    Files.copy(record, early.resolve(late.relativize(record)));

    Run run = fork("--from", early.toString());

    assertThat(run.err()).contains("lacks acknowledged writes", "revive the old cluster");
    assertThat(forkedWords(Engine.MEMORY)).isEqualTo("FIRST SECOND THIRD FOURTH FIFTH ");
  }

  @Test
  void aPlainForkAndAVerificationReportATornWrite() throws IOException {
    Path data = copy(Engine.MEMORY, "data");
    for (Path file : walk(data)) {
      if (file.getFileName().toString().startsWith("log_inprogress")) {
        byte[] bytes = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(bytes, new String(bytes, ISO_8859_1).indexOf("FIFTH")));
      }
    }

    assertThat(Run.kv("offline", "verify", data.toString()).err()).contains("a crash has torn");
    assertThat(fork("--from", data.toString()).err()).contains("a crash has torn");
  }

  @Test
  void aCorruptDatabaseLeavesNoStateToFork() throws IOException {
    Path data = copy(Engine.ROCKSDB, "data");
    damage(data, ".*\\.sst", "none");

    Run run = fork("--from", data.toString(), "--drop-damaged");

    assertThat(run.exitCode()).isEqualTo(7);
    assertThat(run.err()).contains("no cluster was created", "Restore a backup");
    assertThat(directory.resolve("fork")).doesNotExist();
  }

  @Test
  void aCorruptIdentityFileNeedsTheNameOfTheCluster() throws IOException {
    Path data = copy(Engine.ROCKSDB, "data");
    damage(data, "identity.properties", "cluster");

    assertThat(fork("--from", data.toString(), "--drop-damaged").err()).contains("--cluster");
    Run run = fork("--from", data.toString(), "--drop-damaged", "--cluster", "kv");

    assertThat(run.out()).contains("The files show no later write");
    assertThat(forkedWords(Engine.ROCKSDB)).isEqualTo("FIRST SECOND THIRD FOURTH FIFTH ");
  }

  private static KvServer start(Path data, Engine engine) throws IOException {
    return KvServer.start(
        ServerConfig.builder("kv", "n1", List.of(Member.of("n1", ENDPOINT, PEER)), data)
            .snapshots(new SnapshotPolicy(SnapshotPolicy.NEVER, SnapshotPolicy.NEVER))
            .storage(new StorageConfig(engine, 1 << 20))
            .build(),
        (reason, message, cause) -> {
          throw new AssertionError(message, cause);
        });
  }

  private static KvClient client() {
    return KvClient.builder().endpoints(ENDPOINT).timeout(Duration.ofMinutes(1)).build();
  }

  private Run fork(String... options) {
    List<String> words = new ArrayList<>(List.of("offline", "fork-cluster"));
    words.addAll(List.of(options));
    words.add("--into=" + directory.resolve("fork"));
    words.add("--servers=n1=" + ENDPOINT + "/" + PEER);
    return Run.kv(words.toArray(String[]::new));
  }

  private String forkedWords(Engine engine) throws IOException {
    try (var _ = start(directory.resolve("fork/n1"), engine);
        KvClient kv = client()) {
      return kv.get("words").valueAsString();
    }
  }

  private Path copy(Engine engine, String name) throws IOException {
    copy(originals.resolve(engine.name()), directory.resolve(name));
    return directory.resolve(name);
  }

  /**
   * Omits RocksDB's record of its options, which a running server replaces and never reads. Also
   * omits the record of the commit index, which may or may not exist yet.
   */
  private static void copy(Path from, Path to) throws IOException {
    Files.copy(from, to);
    if (Files.isDirectory(from)) {
      for (String child :
          from.toFile().list((parent, name) -> !name.matches("OPTIONS-.*|committed.*"))) {
        copy(from.resolve(child), to.resolve(child));
      }
    }
  }

  /** Flips a bit in each matching file: in a word, or for "none" in the twentieth byte. */
  private static void damage(Path data, String namePattern, String word) throws IOException {
    for (Path file : walk(data)) {
      if (file.getFileName().toString().matches(namePattern)) {
        byte[] bytes = Files.readAllBytes(file);
        int at = word.equals("none") ? 20 : new String(bytes, ISO_8859_1).indexOf(word);
        if (at >= 0) {
          bytes[at] ^= 1;
          Files.write(file, bytes);
        }
      }
    }
  }

  private static List<String> files(Path top) throws IOException {
    return walk(top).stream()
        .map(Path::toFile)
        .map(file -> file + " " + file.length() + " " + file.lastModified())
        .toList();
  }

  private static List<Path> walk(Path top) throws IOException {
    try (Stream<Path> files = Files.walk(top)) {
      return files.sorted().toList();
    }
  }
}
