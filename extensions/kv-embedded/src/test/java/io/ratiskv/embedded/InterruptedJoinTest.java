package io.ratiskv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a member that joins three servers, whose leader fails meanwhile. */
@Slow
class InterruptedJoinTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @TempDir Path directory;

  private final List<Member> members =
      Stream.of("n1", "n2", "n3", "n4")
          .map(
              id -> Member.of(id, "127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next()))
          .toList();
  private final Map<String, KvServer> servers = new ConcurrentHashMap<>();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private volatile String cutOff = "";

  @AfterEach
  void stop() throws IOException {
    threads.shutdownNow();
    for (KvServer server : servers.values()) {
      server.kill();
    }
  }

  @Test
  void aMemberJoinsAlthoughOnlyItReceivedTheEntryThatAddsIt() throws Exception {
    List<Callable<KvServer>> starts =
        members.stream().limit(3).<Callable<KvServer>>map(each -> () -> start(each.id())).toList();
    for (Future<KvServer> start : threads.invokeAll(starts)) {
      servers.put(start.get().status().identity().server(), start.get());
    }
    await().atMost(TIMEOUT).until(this::hasAnotherLeader);

    String all = members.stream().map(Member::toString).collect(Collectors.joining(","));
    try (KvMember joiner =
        KvMember.builder("n4", all, directory.resolve("n4")).cluster("test").start()) {
      await().atMost(TIMEOUT).until(() -> !cutOff.isEmpty() && hasAnotherLeader());
      servers.remove(cutOff).kill();

      assertThat(joiner.awaitRunning(TIMEOUT)).as(joiner::status).isTrue();
      assertThat(joiner.members().members()).hasSize(4);
    }
    assertThat(failures).isEmpty();
  }

  private KvServer start(String id) throws IOException {
    // The timeout leaves the leader time to add the member after it is cut off.
    ServerConfig config =
        ServerConfig.builder("test", id, members.subList(0, 3), directory.resolve(id))
            .electionTimeout(Duration.ofSeconds(2))
            .build();
    return KvServer.start(config, (reason, message, cause) -> failures.add(message), this::isHeard);
  }

  /** Cuts off the first leader that begins to add a member, before any entry of that change. */
  private boolean isHeard(String sender) {
    KvServer server = servers.get(sender);
    if (cutOff.isEmpty()
        && server != null
        && isLeader(server)
        && server.status().raft().isMembershipChanging()) {
      cutOff = sender;
    }
    return !sender.equals(cutOff);
  }

  private boolean hasAnotherLeader() {
    return servers.entrySet().stream()
        .anyMatch(each -> !each.getKey().equals(cutOff) && isLeader(each.getValue()));
  }

  private static boolean isLeader(KvServer server) {
    return server.status().raft().isLeader();
  }
}
