package io.ratiskv.it.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.JvmServers;
import io.ratiskv.it.Settled;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Three servers in this JVM. Each advertises the addresses of two proxies in front of its ports.
 */
public final class ProxiedServers extends JvmServers implements AutoCloseable {
  public static final String CLUSTER = "proxied";
  public static final List<String> IDS = List.of("n1", "n2", "n3");

  private final Path directory;
  private final SnapshotPolicy snapshots;
  private final Map<String, Ports> ports = new TreeMap<>();
  private final KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(5));

  private record Ports(
      Member.Endpoint client, Member.Endpoint peer, TcpProxy clientProxy, TcpProxy peerProxy) {}

  /** Starts the servers, and waits for a leader. */
  public ProxiedServers(Path directory, SnapshotPolicy snapshots) throws Exception {
    this.directory = directory;
    this.snapshots = snapshots;
    for (String id : IDS) {
      Member.Endpoint client = freeEndpoint();
      Member.Endpoint peer = freeEndpoint();
      ports.put(
          id, new Ports(client, peer, new TcpProxy(List.of(client)), new TcpProxy(List.of(peer))));
    }
    startTogether(IDS.stream().map(this::config).toList());
    Settled.await(IDS, this::status);
  }

  /** Starts a server that is down. */
  public KvServer start(String id) throws IOException {
    return start(config(id));
  }

  private ServerConfig config(String id) {
    List<Member> members =
        IDS.stream()
            .map(each -> new Member(each, clientProxy(each).endpoint(), peerProxy(each).endpoint()))
            .toList();
    return ServerConfig.builder(CLUSTER, id, members, directory.resolve(id))
        .listenClient(listener(id))
        .listenPeer(ports.get(id).peer())
        .snapshots(snapshots)
        .build();
  }

  /** Returns the real address of the client port, which bypasses the proxy's faults. */
  public Member.Endpoint listener(String id) {
    return ports.get(id).client();
  }

  public TcpProxy clientProxy(String id) {
    return ports.get(id).clientProxy();
  }

  public TcpProxy peerProxy(String id) {
    return ports.get(id).peerProxy();
  }

  public List<TcpProxy> proxies() {
    return IDS.stream().flatMap(id -> Stream.of(clientProxy(id), peerProxy(id))).toList();
  }

  /** Returns the client addresses that the servers advertise. */
  public List<String> advertised() {
    return IDS.stream().map(id -> clientProxy(id).endpoint().toString()).toList();
  }

  /** Silently drops all open connections, and returns how many there were. */
  public int forgetAll() {
    return proxies().stream().mapToInt(TcpProxy::forget).sum();
  }

  public Optional<ServerStatus> status(String id) {
    try {
      return Optional.of(admin.status(listener(id).toString()));
    } catch (KvException e) {
      return Optional.empty();
    }
  }

  /** Returns the leader with the highest term, or empty while there is none. */
  public Optional<String> leaderNow() {
    return IDS.stream()
        .flatMap(id -> status(id).stream().map(status -> Map.entry(id, status.raft())))
        .filter(server -> server.getValue().role() == ServerStatus.Role.LEADER)
        .max(Comparator.comparingLong(server -> server.getValue().term()))
        .map(Map.Entry::getKey);
  }

  public String leader() {
    List<String> found = new ArrayList<>();
    Eventually.until("a leader", () -> leaderNow().map(found::add).isPresent());
    return found.get(0);
  }

  public String follower() {
    return IDS.get((IDS.indexOf(leader()) + 1) % IDS.size());
  }

  /** Returns the value of a gauge without labels. */
  public double metric(String id, String name) {
    return running.get(id).metrics().scrape().stream()
        .filter(metric -> metric.getMetadata().getName().equals(name))
        .map(metric -> (GaugeDataPointSnapshot) metric.getDataPoints().get(0))
        .findAny()
        .orElseThrow()
        .getValue();
  }

  /** Waits until all servers have every acknowledged write, and compares their digests. */
  public void awaitEqualDigests() {
    Settled.awaitEqualDigests(IDS, this::status);
  }

  @Override
  public void close() throws IOException {
    List<String> failures = List.copyOf(halts);
    killAll();
    for (TcpProxy proxy : proxies()) {
      proxy.close();
    }
    assertThat(failures).as("fatal errors of servers").isEmpty();
  }
}
