package io.ratiskv.it.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.it.Engines;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.JvmServers;
import io.ratiskv.it.Settled;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Complete servers in this JVM, numbered from 0, whose engine a test chooses at each start. */
final class Servers extends JvmServers implements AutoCloseable {
  static final String CLUSTER = "engines";

  final KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT);

  private final Path directory;
  private final List<Member> members;

  Servers(Path directory, List<Member> members) {
    this.directory = directory;
    this.members = members;
  }

  static List<Member> members(int count) {
    return IntStream.range(0, count).mapToObj(i -> member("n" + i)).toList();
  }

  /** Starts a new cluster, and waits until it has {@link Settled}. */
  void bootstrap(Engine... engines) {
    startTogether(
        IntStream.range(0, engines.length).mapToObj(i -> config(i, engines[i]).build()).toList());
    Settled.await(members.subList(0, engines.length));
  }

  ServerConfig.Builder config(int server, Engine engine) {
    ServerConfig.Builder config =
        ServerConfig.builder(CLUSTER, "n" + server, members, data(server))
            .snapshots(new SnapshotPolicy(16 << 10, SnapshotPolicy.NEVER));
    if (members.size() == 1) {
      config.electionTimeout(Duration.ofMillis(200));
    }
    return Engines.configure(config, engine);
  }

  KvServer start(int server, Engine engine) throws IOException {
    return start(config(server, engine));
  }

  KvServer start(ServerConfig.Builder config) throws IOException {
    return start(config.build());
  }

  /** Stops a server as an operator does. */
  void stop(int server) throws IOException {
    running.get("n" + server).transferLeadership();
    running.remove("n" + server).close();
  }

  void kill(int server) throws IOException {
    kill("n" + server);
  }

  private Stream<Integer> up() {
    return IntStream.range(0, members.size()).boxed().filter(i -> running.containsKey("n" + i));
  }

  ServerStatus status(int server) {
    return admin.status(endpoint(server));
  }

  /** Waits until a server is ready, and has applied what any server has committed by now. */
  void awaitCurrent(int server) {
    long committed = up().mapToLong(i -> status(i).raft().commitIndex()).max().orElse(0);
    Eventually.until(
        "n" + server + " has caught up",
        () -> status(server).ready() && status(server).raft().appliedIndex() >= committed);
  }

  /** Makes a server the leader. */
  void elect(int server) {
    awaitCurrent(server);
    Eventually.until(
        "n" + server + " leads",
        () -> {
          ServerStatus status = status(server);
          if (status.raft().role() == ServerStatus.Role.LEADER) {
            return status.ready();
          }
          try {
            if (!status.raft().leaderEndpoint().isEmpty()) {
              admin.transferLeadership(status.raft().leaderEndpoint(), "n" + server);
            }
          } catch (KvException e) {
            // The leader has changed, or the transfer took too long.
          }
          return false;
        });
  }

  /** Checks that no server has halted, and waits until all export the same bytes. */
  void awaitAgreement() {
    up().forEach(this::awaitCurrent);
    Engines.awaitEqualBackups(up().map(this::endpoint).toList());
    assertThat(halts).isEmpty();
  }

  /** Writes until no other running server has the log entries that {@code server} needs. */
  void outrun(int server, Ledger ledger, KvClient kv) throws IOException {
    List<Integer> others = up().filter(i -> i != server).toList();
    long needed = others.stream().mapToLong(i -> status(i).raft().lastIndex()).max().orElseThrow();
    for (int other : others) {
      while (logStart(other) <= needed + 2) {
        assertThat(ledger.written()).as("writes until the log is purged").isLessThan(5_000);
        ledger.write(kv, 1);
      }
    }
  }

  KvClientBuilder client() {
    return KvClient.builder()
        .endpoints(members.stream().map(member -> member.client().toString()).toList())
        .timeout(Eventually.TIMEOUT);
  }

  String endpoint(int server) {
    return members.get(server).client().toString();
  }

  Path data(int server) {
    return directory.resolve("n" + server);
  }

  /** Returns the directory of a server's Raft group. */
  Path group(int server) throws IOException {
    return list(data(server).resolve("raft")).get(0);
  }

  /** Returns the index of the first entry in a server's log. */
  long logStart(int server) throws IOException {
    return list(group(server).resolve("current")).stream()
        .map(file -> file.getFileName().toString())
        .filter(name -> name.startsWith("log_"))
        .mapToLong(name -> Long.parseLong(name.replaceAll("\\D*(\\d+).*", "$1")))
        .min()
        .orElse(0);
  }

  static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  @Override
  public void close() throws IOException {
    admin.close();
    killAll();
  }
}
