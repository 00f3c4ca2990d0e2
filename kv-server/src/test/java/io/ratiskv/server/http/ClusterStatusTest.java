package io.ratiskv.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.server.monitor.OtherMembers;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClusterStatusTest {
  private static final ServerStatus OWN =
      ServerStatus.newBuilder().setCluster("c").setServer("n1").build();
  private static final Map<String, String> MEMBERS = Map.of("n1", "h:1", "n2", "h:2");

  /** Otherwise an unresponsive member could block all HTTP threads, and thus /livez. */
  @Test
  void onlyOneCallerWaitsForAnUnresponsiveServer() throws Exception {
    CountDownLatch asked = new CountDownLatch(1);
    CountDownLatch answers = new CountDownLatch(1);
    ClusterStatus cluster =
        new ClusterStatus(
            new OtherMembers(endpoint -> {
              asked.countDown();
              await(answers);
              throw new IllegalStateException("Connection refused");
            }));
    CompletableFuture<String> first =
        CompletableFuture.supplyAsync(
            () -> cluster.ask(OWN, MEMBERS), task -> new Thread(task).start());

    await(asked);
    assertThat(cluster.ask(OWN, MEMBERS)).contains("\"servers\":[]");

    answers.countDown();
    assertThat(first.get(10, TimeUnit.SECONDS))
        .contains("does not respond: Connection refused", "\"n1\"");
  }

  private static void await(CountDownLatch latch) {
    try {
      assertThat(latch.await(10, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
