package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.server.LocalServers;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Lease;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.service.config.Member;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class OldServerImportTest {
  @Test
  void aLeasedKeyIsSkippedAtAnOlderFeatureLevel(@TempDir Path directory) {
    List<Integer> ports = FreePorts.next(2);
    String endpoint = "127.0.0.1:" + ports.get(0);
    Member member = Member.parse("n1=" + endpoint + "/127.0.0.1:" + ports.get(1));
    ServerConfig config =
        ServerConfig.builder("test", "n1", List.of(member), directory.resolve("n1"))
            .featureLevel(FeatureLevel.EXPIRY)
            .build();
    Shell shell =
        new Shell(
            InputStream.nullInputStream(), System.out, System.err, Map.of(), false, false, "kv");
    LocalServers server = LocalServers.start(shell, List.of(config));
    try (server;
        KvClient kv =
            KvClient.builder().endpoints(endpoint).timeout(Duration.ofMinutes(1)).build();
        Lease lease = kv.lease(Duration.ofMinutes(1))) {
      kv.put("leased", "old", lease);
      kv.put("plain", "old");

      byte[] file = "absent,new\nleased,new\nplain,new\n".getBytes(UTF_8);
      Run run = Run.kv(Map.of(), file, "import", "--endpoints", endpoint, "-");

      assertThat(run.err()).contains("skipped 1 leased key;").endsWith("imported 2 keys\n");
      assertThat(kv.getAll("absent", "leased", "plain").stream().map(it -> it.valueAsString()))
          .containsExactly("new", "old", "new");
    }
  }
}
