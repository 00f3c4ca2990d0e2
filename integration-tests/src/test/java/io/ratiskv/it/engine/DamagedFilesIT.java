package io.ratiskv.it.engine;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import io.ratiskv.testing.BeforeRelease;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes or empties one file of a stopped single server, or puts back its older version. The
 * server must then have every acknowledged write, or refuse to start and name a file and a remedy.
 */
class DamagedFilesIT {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedFilesIT.class);

  private enum Kind {
    DELETED,
    EMPTIED,
    OLDER
  }

  /** What happens to a file, whose path is relative to the data directory. */
  private record Damage(Kind kind, Path file) {}

  private final long seed = TestSeed.next();
  private final Random random = new Random(seed);
  private final Ledger ledger = new Ledger();

  @TempDir Path directory;
  private Servers servers;
  private Path older;
  private Path intact;

  @BeforeEach
  void create() {
    servers = new Servers(directory, Servers.members(1));
    older = directory.resolve("older");
    intact = directory.resolve("intact");
  }

  @AfterEach
  void close() throws IOException {
    servers.close();
  }

  @Slow
  @ParameterizedTest
  @EnumSource(Engine.class)
  void noneOfAFewRandomDamagesLosesWritesSilently(Engine engine) throws IOException {
    check(engine, 4);
  }

  @BeforeRelease
  @ParameterizedTest
  @EnumSource(Engine.class)
  void noDamageToASingleFileLosesWritesSilently(Engine engine) throws IOException {
    check(engine, Integer.MAX_VALUE);
  }

  private void check(Engine engine, int limit) throws IOException {
    runTwice(engine);
    List<Damage> damages = damages();
    Collections.shuffle(damages, random);
    SoftAssertions all = new SoftAssertions();
    for (Damage damage : damages.subList(0, Math.min(limit, damages.size()))) {
      DurableFiles.deleteTree(servers.data(0));
      Directories.copy(intact, servers.data(0));
      apply(damage);
      all.assertThatCode(() -> startAndVerify(engine, damage))
          .as("%s with -Dseed=%s", damage, seed)
          .doesNotThrowAnyException();
    }
    all.assertAll();
  }

  /** Leaves the files of the first stop in {@link #older}, and those of the second one intact. */
  private void runTwice(Engine engine) throws IOException {
    for (Path copy : List.of(older, intact)) {
      servers.start(config(engine));
      try (KvClient kv = servers.client().build()) {
        ledger.write(kv, 5 + random.nextInt(15));
        servers.admin.snapshot(servers.endpoint(0));
        ledger.write(kv, 1 + random.nextInt(15));
        if (copy.equals(intact)) {
          // A restart closes the open segment, so only a running server has its older version.
          Path segment = Directories.openSegment(servers.group(0));
          Files.copy(segment, older.resolve(servers.data(0).relativize(segment)), REPLACE_EXISTING);
        }
        ledger.write(kv, 1);
      }
      servers.stop(0);
      Directories.copy(servers.data(0), copy);
    }
  }

  /** Takes only the requested snapshots, so that the log has entries after them. */
  private ServerConfig.Builder config(Engine engine) {
    ServerConfig.Builder config = servers.config(0, engine);
    return engine == Engine.MEMORY
        ? config.snapshots(new SnapshotPolicy(128 << 10, SnapshotPolicy.NEVER))
        : config;
  }

  private List<Damage> damages() throws IOException {
    List<Damage> damages = new ArrayList<>();
    for (Path file : Directories.files(intact)) {
      damages.add(new Damage(Kind.DELETED, file));
      if (Files.size(intact.resolve(file)) > 0) {
        damages.add(new Damage(Kind.EMPTIED, file));
      }
    }
    for (Path file : Directories.files(older)) {
      Path now = intact.resolve(file);
      if (Files.notExists(now) || Files.mismatch(now, older.resolve(file)) >= 0) {
        damages.add(new Damage(Kind.OLDER, file));
      }
    }
    return damages;
  }

  private void apply(Damage damage) throws IOException {
    Path file = servers.data(0).resolve(damage.file());
    switch (damage.kind()) {
      case DELETED -> Files.delete(file);
      case EMPTIED -> Files.write(file, new byte[0]);
      case OLDER -> Files.copy(older.resolve(damage.file()), file, REPLACE_EXISTING);
    }
  }

  private void startAndVerify(Engine engine, Damage damage) throws IOException {
    try {
      servers.start(config(engine));
    } catch (IOException refusal) {
      LOG.warn("{}: {}", damage, refusal.getMessage());
      assertThat(refusal).hasMessageContainingAll(servers.data(0).toString(), "rejoin");
      return;
    }
    try {
      servers.awaitCurrent(0);
      try (KvClient kv = servers.client().build()) {
        ledger.verify(kv);
      }
      assertThat(servers.halts).isEmpty();
    } finally {
      servers.kill(0);
      servers.halts.clear();
    }
  }
}
