package io.ratiskv.server;

import static io.ratiskv.server.KvServerTest.endpoint;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what {@code /cluster} tells the status page about the other members. */
@Slow
class ClusterPageTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path directory;

  private final Member n1 = new Member("n1", endpoint(), endpoint());
  private final Member n2 = new Member("n2", endpoint(), endpoint());
  private final Member.Endpoint http = endpoint();
  private final List<KvServer> servers = new ArrayList<>();

  @AfterEach
  void stopServers() throws IOException {
    for (KvServer server : servers) {
      server.kill();
    }
  }

  @Test
  void aMemberThatIsDownHasAnErrorAndOneOfAnotherClusterHasItsEpoch() throws Exception {
    var first = new FutureTask<>(() -> start(config("n1", List.of(n1, n2)).http(http)));
    new Thread(first).start();
    KvServer second = start(config("n2", List.of(n1, n2)));
    servers.add(second);
    servers.add(first.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    long epoch = awaitEpoch(servers.get(1));
    servers.remove(0).kill();
    await().atMost(TIMEOUT).untilAsserted(() -> assertThat(page()).contains("does not respond"));

    // The page reports "EPOCHS DIFFER" only if it gets the status of such a server.
    Member stranger = new Member("n2", n2.client(), endpoint());
    servers.add(start(ServerConfig.builder("c", "n2", List.of(stranger), directory.resolve("x"))));
    long otherEpoch = awaitEpoch(servers.get(1));

    assertThat(otherEpoch).isNotEqualTo(epoch);
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(page())
                .contains(Long.toString(epoch), Long.toString(otherEpoch))
                .doesNotContain("does not respond"));
  }

  private ServerConfig.Builder config(String id, List<Member> members) {
    return ServerConfig.builder("c", id, members, directory.resolve(id));
  }

  private static KvServer start(ServerConfig.Builder config) throws IOException {
    return KvServer.start(config.build(), (reason, message, cause) -> {});
  }

  private static long awaitEpoch(KvServer server) {
    return await().atMost(TIMEOUT).until(() -> server.status().now().getEpoch(), e -> e != 0);
  }

  private String page() throws IOException {
    try (InputStream in = URI.create("http://" + http + "/cluster").toURL().openStream()) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }
}
