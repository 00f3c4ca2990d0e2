package io.ratiskv.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Deployment;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class HttpReadinessTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Test
  void aServerIsNotReadyBeforeItsProcessServesTheDataApi(@TempDir Path data) throws Exception {
    List<Member.Endpoint> ports =
        FreePorts.next(3).stream().map(port -> new Member.Endpoint("127.0.0.1", port)).toList();
    Member self = new Member("n1", ports.get(0), ports.get(1));
    ServerConfig config =
        ServerConfig.builder("test", "n1", List.of(self), data).http(ports.get(2)).build();
    HttpClient http = HttpClient.newHttpClient();
    HttpRequest ready =
        HttpRequest.newBuilder(URI.create("http://" + ports.get(2) + "/readyz")).build();
    try (KvServer server =
            KvServer.start(
                config, Deployment.STANDALONE, (reason, message, cause) -> fail(message, cause));
        DataApi api = new DataApi(KvClient.builder().endpoints(self.client().toString()))) {
      HttpResponse<String> early =
          await()
              .atMost(TIMEOUT)
              .until(
                  () -> http.send(ready, BodyHandlers.ofString()),
                  answer -> answer.statusCode() == 200 || answer.body().contains("for clients"));
      assertThat(early.statusCode()).isEqualTo(503);

      server.serve(api);
      await()
          .atMost(TIMEOUT)
          .until(() -> http.send(ready, BodyHandlers.ofString()).statusCode() == 200);
    }
  }
}
