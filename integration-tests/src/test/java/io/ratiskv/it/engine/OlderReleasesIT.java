package io.ratiskv.it.engine;

import static io.ratiskv.statemachine.StorageConfig.Engine.ROCKSDB;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.Firewall;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Tx;
import io.ratiskv.it.Engines;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.engine.ReplayedDisk.Image;
import io.ratiskv.it.process.Release;
import io.ratiskv.service.config.Member;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.testing.BeforeRelease;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the programs of older releases together with a server on the rocksdb engine. */
@BeforeRelease
class OlderReleasesIT {
  private static final int DATA_UNUSABLE = 7;
  private static final String BALLAST = "ballast/";

  private final Ledger ledger = new Ledger();
  private final List<Member> members = Servers.members(2);

  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource(names = {"V0_1_0", "V0_3_0"})
  void aReleaseInstallsAndRestoresAnExportButRefusesTheDirectory(Release release) throws Exception {
    Path backup = directory.resolve("backup");
    try (Servers servers = new Servers(directory, members.subList(0, 1))) {
      servers.start(
          servers
              .config(0, ROCKSDB)
              .featureLevel(release.featureLevel)
              .electionTimeout(ServerConfig.DEFAULT_ELECTION_TIMEOUT));
      try (KvClient kv = servers.client().build();
          OutputStream out = Files.newOutputStream(backup)) {
        ledger.write(kv, 25);
        servers.admin.backup(servers.endpoint(0), out);
        // Enough data for a transfer to begin with small requests and to end with large ones.
        for (int i = 0; i < 10; i++) {
          kv.put((BALLAST + i).getBytes(UTF_8), new byte[1 << 20]);
        }
      }
      Eventually.until("the log is purged", () -> servers.logStart(0) > 1);
      join(release, servers);
    }
    Ledger.verify(directory.resolve("n1"), ledger.written());

    Path restored = directory.resolve("restored");
    List<String> restore = new ArrayList<>(List.of("restore", backup.toString()));
    restore.addAll(List.of("--into", restored.toString(), "--servers", setting(0)));
    assertThat(run(release, restore)).as(output()).isZero();
    Ledger.verify(restored.resolve("n0"), ledger.written());

    Image before = withoutLock(directory.resolve("n0"));
    // Not even an automatic rejoin may move the data aside. Release 0.1.0 has none.
    List<String> start = release == Release.V0_1_0 ? server(0) : server(0, "--auto-rejoin");
    assertThat(run(release, start)).as(output()).isEqualTo(DATA_UNUSABLE);
    assertThat(output()).contains("format");
    assertThat(withoutLock(directory.resolve("n0"))).isEqualTo(before);
  }

  @Test
  void anOlderServerRelaysASnapshotAndAsTheLeaderServesItAsATransaction() throws Exception {
    Release release = Release.V0_6_0;
    String older = members.get(1).client().toString();
    try (Servers servers = new Servers(directory, members.subList(0, 1))) {
      servers.start(
          servers
              .config(0, ROCKSDB)
              .featureLevel(release.featureLevel)
              .electionTimeout(ServerConfig.DEFAULT_ELECTION_TIMEOUT));
      Process process = release.start(server(1, "--join"), directory.resolve("output"));
      try (KvClient kv =
          Firewall.around(KvClient.builder(), null, other -> !other.equals(older))
              .endpoints(older)
              .timeout(Eventually.TIMEOUT)
              .build()) {
        Eventually.until("the release responds", () -> responds(servers, older));
        var member = new ClusterMembers.Member("n1", older, members.get(1).raft().toString());
        servers.admin.addMember(servers.endpoint(0), member);
        servers.elect(0);
        kv.put("k", "old");
        List<String> seen = new ArrayList<>();

        kv.read(
            view -> {
              if (seen.isEmpty()) {
                kv.put("k", "new");
                seen.add(view.get("k").valueAsString());
                servers.admin.transferLeadership(servers.endpoint(0), "n1");
                // Until the new leader is ready, it would reject the scan instead of serving it.
                kv.put("k", "new");
              }
              String value = view.scan(KeyRange.all()).get(0).valueAsString();
              return seen.add(value + (view instanceof Tx ? " in a transaction" : ""));
            });

        assertThat(seen).containsExactly("old", "new in a transaction");
      } finally {
        process.destroyForcibly().waitFor();
      }
    }
  }

  /** Adds a server of the release, which gets its data from a snapshot, and stops it again. */
  private void join(Release release, Servers servers) throws Exception {
    String endpoint = members.get(1).client().toString();
    Process process = release.start(server(1, "--join"), directory.resolve("output"));
    try {
      Eventually.until("the release responds", () -> responds(servers, endpoint));
      var member = new ClusterMembers.Member("n1", endpoint, members.get(1).raft().toString());
      servers.admin.addMember(servers.endpoint(0), member);
      try (KvClient kv = servers.client().build()) {
        kv.deleteRange(KeyRange.prefix(BALLAST));
      }
      servers.awaitCurrent(0);
      // A follower of release 0.1.0 serves no backups.
      if (release != Release.V0_1_0) {
        Engines.awaitEqualBackups(List.of(servers.endpoint(0), endpoint));
      }
      Eventually.eventually(
          "equal digests",
          () ->
              assertThat(servers.admin.status(endpoint).data().digest())
                  .isEqualTo(servers.status(0).data().digest()));
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  private static boolean responds(Servers servers, String endpoint) {
    try {
      return servers.admin.status(endpoint) != null;
    } catch (KvException e) {
      return false;
    }
  }

  private List<String> server(int server, String... flags) {
    List<String> words = new ArrayList<>(List.of("server", "--until-stdin-ends"));
    words.addAll(List.of(flags));
    words.addAll(List.of("--id", "n" + server, "--cluster", Servers.CLUSTER));
    words.addAll(List.of("--servers", setting(0) + "," + setting(1)));
    words.addAll(List.of("--data", directory.resolve("n" + server).toString()));
    return words;
  }

  private String setting(int server) {
    Member member = members.get(server);
    return member.id() + "=" + member.client() + "/" + member.raft();
  }

  /** Runs a command of the release, and returns its exit code. */
  private int run(Release release, List<String> arguments) throws Exception {
    Process process = release.start(arguments, directory.resolve("output"));
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).as(output()).isTrue();
      return process.exitValue();
    } finally {
      process.destroyForcibly();
    }
  }

  private String output() throws IOException {
    return Files.readString(directory.resolve("output"));
  }

  /** Reads a data directory, except for the file that names the last process to open it. */
  private static Image withoutLock(Path data) throws IOException {
    Image image = Image.read(data);
    image.files().remove(Path.of("lock"));
    return image;
  }
}
