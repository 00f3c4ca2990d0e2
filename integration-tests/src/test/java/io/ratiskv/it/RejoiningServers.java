package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.service.KvServer;
import io.ratiskv.service.config.Member;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.statemachine.Fatal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** The fixture of membership tests: complete servers in this JVM, with auto-rejoin enabled. */
abstract class RejoiningServers {
  private static final String CLUSTER = "rejoining";

  @TempDir Path folder;

  final Map<String, KvServer> running = new ConcurrentHashMap<>();
  final Set<String> cutOff = ConcurrentHashMap.newKeySet();
  final Map<String, Fatal.Reason> halted = new ConcurrentHashMap<>();
  List<Member> members = List.of();

  /** Called with a server's id for each message that it receives or responds to. */
  volatile Consumer<String> messages = server -> {};

  @AfterEach
  void stop() throws IOException {
    for (KvServer server : running.values()) {
      server.close();
    }
    assertThat(halted).as("unexpected halts").isEmpty();
  }

  /** Starts a new cluster with servers n1, n2 and so on. */
  void startCluster(int size) {
    members =
        IntStream.rangeClosed(1, size).mapToObj(i -> new Member("n" + i, port(), port())).toList();
    startAll(members);
  }

  static Member.Endpoint port() {
    return new Member.Endpoint("127.0.0.1", FreePorts.next());
  }

  void startAll(List<Member> servers) {
    servers.stream()
        .map(
            server ->
                inBackground(() -> running.put(server.id(), open(server, members, data(server)))))
        .toList()
        .forEach(CompletableFuture::join);
  }

  /** Starts a server, and returns once it is a voting member. */
  void start(Member server) {
    startAll(List.of(server));
  }

  interface Start<R> {
    R run() throws IOException;
  }

  static <R> CompletableFuture<R> inBackground(Start<R> start) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return start.run();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        },
        task -> new Thread(task, "start").start());
  }

  KvServer open(Member server, List<Member> settings, Path data) throws IOException {
    return open(
        server,
        ServerConfig.builder(CLUSTER, server.id(), settings, data).autoRejoin(true).build());
  }

  /** Starts a server with {@code --join}, and adds it through the leader. */
  Member add(String id) throws IOException {
    Member added = new Member(id, port(), port());
    List<Member> all = Stream.concat(members.stream(), Stream.of(added)).toList();
    running.put(
        id, open(added, ServerConfig.builder(CLUSTER, id, all, data(added)).joins(true).build()));
    var member = new ClusterMembers.Member(id, added.client().toString(), added.raft().toString());
    askLeader((admin, leader) -> admin.addMember(leader, member));
    members = all;
    return added;
  }

  KvServer open(Member server, ServerConfig config) throws IOException {
    return KvServer.start(
        config,
        (reason, message, cause) -> {
          halted.putIfAbsent(server.id(), reason);
        },
        other -> {
          messages.accept(server.id());
          return !cutOff.contains(server.id()) && !cutOff.contains(other);
        });
  }

  void kill(Member server) throws IOException {
    running.remove(server.id()).kill();
  }

  /** Waits for a server's fatal error, then kills the server as its process would exit. */
  Fatal.Reason awaitHalt(Member server) throws IOException {
    Eventually.until(server.id() + " halts", () -> halted.containsKey(server.id()));
    kill(server);
    return halted.remove(server.id());
  }

  ServerConfig.Builder config(Member server) {
    return ServerConfig.builder(CLUSTER, server.id(), members, data(server));
  }

  Path data(Member server) {
    return folder.resolve(server.id());
  }

  KvClient client() {
    return KvClient.builder()
        .endpoints(members.stream().map(member -> member.client().toString()).toList())
        .cluster(CLUSTER)
        .timeout(Eventually.TIMEOUT)
        .build();
  }

  /** Returns the member ids that the leader reports. */
  List<String> ids() {
    return askLeader(KvAdmin::members).members().stream().map(ClusterMembers.Member::id).toList();
  }

  ClusterMembers askLeader(BiFunction<KvAdmin, String, ClusterMembers> request) {
    List<ClusterMembers> replies = new ArrayList<>();
    try (KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT)) {
      Eventually.until(
          "the leader replies",
          () -> {
            for (Member server : members) {
              try {
                if (running.containsKey(server.id())) {
                  return replies.add(request.apply(admin, server.client().toString()));
                }
              } catch (KvException e) {
                // This server is not the leader; try the next.
              }
            }
            return false;
          });
    }
    return replies.get(0);
  }
}
