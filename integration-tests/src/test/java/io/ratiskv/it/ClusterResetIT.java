package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.WrongClusterException;
import io.ratiskv.it.network.TcpProxy;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client connects to a new, empty cluster with the same name as its previous cluster. */
@Slow
@SuppressWarnings("try") // The servers only have to run.
class ClusterResetIT {
  private final String endpoint = "127.0.0.1:" + FreePorts.next();

  @TempDir Path directory;

  private KvServer newCluster(String at) throws IOException {
    Member self = Member.of("n1", at, "127.0.0.1:" + FreePorts.next());
    Path data = Files.createTempDirectory(directory, "data");
    return KvServer.start(
        ServerConfig.builder("kv", "n1", List.of(self), data).build(),
        (reason, message, cause) -> {
          throw new AssertionError(message, cause);
        });
  }

  private static KvClientBuilder client(String... endpoints) {
    return KvClient.builder().endpoints(endpoints).timeout(Eventually.TIMEOUT);
  }

  @Test
  void afterAStartOnEmptyDirectoriesAClientLosesItsLeasesAndOnlyANewClientWorks()
      throws IOException {
    try (KvClient lenient = client(endpoint).build();
        KvClient strict = client(endpoint).rejectClusterReset(true).build()) {
      Lease lease;
      try (KvServer first = newCluster(endpoint)) {
        lease = lenient.lease(Duration.ofHours(1));
        strict.put("k", "v");
      }

      try (KvServer empty = newCluster(endpoint)) {
        assertThat(lease.lost()).succeedsWithin(Eventually.TIMEOUT);
        assertThat(lease.isHeld()).isFalse();
        assertThatThrownBy(() -> strict.put("k", "w"))
            .isInstanceOf(WrongClusterException.class)
            .hasMessageContaining("was reinitialized or restored");
        assertThatThrownBy(() -> lenient.put("k", "w"))
            .isInstanceOf(WrongClusterException.class)
            .hasMessageContainingAll("lost its data", "NOT_APPLIED");
        try (KvClient fresh = client(endpoint).build()) {
          assertThat(fresh.get("k").found()).isFalse();
        }
      }
    }
  }

  @Test
  void aClientWhoseEndpointsBelongToTwoClustersWritesToNeither() throws IOException {
    String other = "127.0.0.1:" + FreePorts.next();
    try (KvServer one = newCluster(endpoint);
        KvServer two = newCluster(other);
        KvClient first = client(endpoint).build();
        KvClient second = client(other).build();
        KvClient both = client(endpoint, other).build()) {
      first.put("up", "1");
      second.put("up", "2");

      for (int attempt = 0; attempt < 2; attempt++) {
        assertThatThrownBy(() -> both.put("k", "v"))
            .isInstanceOfSatisfying(
                WrongClusterException.class,
                e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED))
            .hasMessageContainingAll("two clusters", endpoint, other);
      }
      assertThat(first.get("k").found() || second.get("k").found()).isFalse();

      // The load balancer alternates connections between the two clusters.
      try (TcpProxy balancer =
              new TcpProxy(List.of(Member.Endpoint.parse(endpoint), Member.Endpoint.parse(other)));
          KvClient balanced = client(balancer.endpoint().toString()).build()) {
        assertThat(balanced.get("up").valueAsString()).isEqualTo("1");
        try (Stream<Entry> entries = balanced.scan(KeyRange.all())) {
          assertThat(entries.map(Entry::valueAsString)).containsExactly("1");
        }
      }
    }
  }

  @Test
  void anUnreachableEndpointDoesNotCountAsASecondCluster() throws IOException {
    try (KvServer only = newCluster(endpoint);
        KvClient kv = client(endpoint, "127.0.0.1:" + FreePorts.next()).build()) {
      assertThat(kv.put("k", "v").version()).isPositive();
    }
  }
}
