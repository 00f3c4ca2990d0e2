package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.Messages;
import io.ratiskv.it.RawClient;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests session timeouts while all servers' wall clocks jump by an hour and by a year, in both
 * directions.
 */
@Slow
@ExtendWith(ServerDiagnostics.class)
class ClocksIT {
  private static final Duration TTL = Duration.ofSeconds(2);

  /** Longer than any response takes, unless it is lost. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  @TempDir Path folder;

  private final Clocks clocks = new Clocks();
  private KvProcesses servers;

  @BeforeEach
  void start() throws IOException {
    Tool.FAKETIME.require();
    servers = KvProcesses.start(folder, this::place);
  }

  private Placement place(String id, Path data) {
    try {
      return clocks.place(Placement.plain(data), id, folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @AfterEach
  void stop() {
    if (servers != null) {
      servers.close();
    }
  }

  @Test
  void sessionsExpireInRealTimeThoughClocksJump() throws IOException {
    try (KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT);
        KvClient idle = servers.client().build()) {
      // Once this write succeeds, there is a ready leader.
      idle.append("k", "a");
      ServerProcess leader = servers.leader();
      assertThat(admin.changeSessionTtl(leader.endpoint(), TTL)).isEqualTo(TTL);

      for (Duration offset :
          new Duration[] {
            Duration.ofHours(1), Duration.ofHours(-1), Duration.ofDays(365), Duration.ofDays(-365)
          }) {
        long left = leaveSession();
        for (ServerProcess server : servers.all()) {
          clocks.turn(server.id(), offset);
        }

        // The abandoned session expires after its timeout; the other one stays.
        Eventually.until(
            "the session expires with clocks turned by " + offset, () -> sessions() == 1);
        Duration lived = Duration.ofNanos(System.nanoTime() - left);
        assertThat(lived).as("clocks turned by %s", offset).isGreaterThanOrEqualTo(TTL);
      }
      assertThat(idle.append("k", "b").length()).isEqualTo(2);
    }
    servers.awaitEqualDigests();
    assertThat(servers.unexpectedEnds()).isEmpty();
  }

  /**
   * Opens a session and abandons it.
   *
   * @return a time just before the server received the request
   */
  private long leaveSession() {
    long[] left = new long[1];
    Eventually.until(
        "a session",
        () -> {
          String endpoint = servers.leader().endpoint();
          int colon = endpoint.lastIndexOf(':');
          try (RawClient client =
              RawClient.greeted(
                  endpoint.substring(0, colon),
                  Integer.parseInt(endpoint.substring(colon + 1)),
                  KvProcesses.CLUSTER)) {
            left[0] = System.nanoTime();
            client.send(Messages.open(Messages.nonce()));
            return client
                .poll(m -> m.hasOpened() || m.hasRefusal(), TIMEOUT)
                .filter(ServerMessage::hasOpened)
                .isPresent();
          }
        });
    Eventually.until(
        "two sessions, unless it may have ended",
        () -> sessions() == 2 || System.nanoTime() - left[0] > TTL.toNanos());
    return left[0];
  }

  private long sessions() {
    return servers.leader().status().map(status -> status.sessions().open()).orElse(-1L);
  }
}
