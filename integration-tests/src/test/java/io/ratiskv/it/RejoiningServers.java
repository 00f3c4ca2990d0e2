package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.ratis.storage.NewCluster;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.RatisMapping;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotSource;
import io.ratiskv.statemachine.runtime.Fatal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** The fixture of membership tests: complete servers in this JVM, with auto-rejoin enabled. */
abstract class RejoiningServers extends JvmServers {
  private static final String CLUSTER = "rejoining";

  @TempDir Path folder;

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
    startCluster(size, KvCluster.START_INDEX);
  }

  /** Starts a cluster whose log begins after an index. */
  void startCluster(int size, long index) {
    members = IntStream.rangeClosed(1, size).mapToObj(i -> member("n" + i)).toList();
    if (index > 0) {
      SnapshotSource empty =
          SnapshotSource.of(KvState.empty(0, FeatureLevel.NEWEST).view(1, index));
      try {
        NewCluster.create(CLUSTER, RatisMapping.peers(members), empty, folder);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    startAll(members);
    Settled.await(members);
  }

  void startAll(List<Member> servers) {
    startTogether(servers.stream().map(each -> config(each).autoRejoin(true).build()).toList());
  }

  /** Starts a server, and returns once it is a voting member. */
  void start(Member server) {
    startAll(List.of(server));
  }

  KvServer open(Member server, List<Member> settings, Path data) throws IOException {
    return start(
        ServerConfig.builder(CLUSTER, server.id(), settings, data).autoRejoin(true).build());
  }

  /** Starts a server with {@code --join}, and adds it through the leader. */
  Member add(String id) throws IOException {
    Member added = member(id);
    List<Member> all = Stream.concat(members.stream(), Stream.of(added)).toList();
    start(ServerConfig.builder(CLUSTER, id, all, data(added)).joins(true).build());
    var member = new ClusterMembers.Member(id, added.client().toString(), added.raft().toString());
    askLeader((admin, leader) -> admin.addMember(leader, member));
    members = all;
    return added;
  }

  @Override
  protected boolean connects(String sender, String receiver) {
    messages.accept(receiver);
    return super.connects(sender, receiver);
  }

  @Override
  protected void onHalt(String id, Fatal.Reason reason, String message, Throwable cause) {
    halted.putIfAbsent(id, reason);
  }

  void kill(Member server) throws IOException {
    kill(server.id());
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
