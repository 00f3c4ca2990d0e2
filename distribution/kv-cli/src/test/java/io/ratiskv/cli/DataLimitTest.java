package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.connection.Endpoints;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.server.LocalServers;
import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.DeleteResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvFuture;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.PutResult;
import io.ratiskv.client.Resolution;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.testing.Slow;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a server whose data has reached the {@code max-data} limit. */
@Slow
class DataLimitTest {
  private static final long LIMIT = 1_000_000;
  private static final String LARGE = "x".repeat(300_000);

  private static LocalServers servers;
  private static String endpoint;
  private static URI metrics;

  @BeforeAll
  static void start(@TempDir Path directory) {
    List<Integer> ports = FreePorts.next(3);
    Member member =
        new Member(
            "n1",
            new Member.Endpoint("127.0.0.1", ports.get(0)),
            new Member.Endpoint("127.0.0.1", ports.get(1)));
    Shell shell =
        new Shell(
            new ByteArrayInputStream(new byte[0]),
            System.out,
            System.err,
            Map.of(),
            false,
            false,
            "kv");
    ServerConfig config =
        ServerConfig.builder("test", "n1", List.of(member), directory.resolve("n1"))
            .http(new Member.Endpoint("127.0.0.1", ports.get(2)))
            .limits(ServiceLimits.DEFAULT.toBuilder().dataBytes(LIMIT).build())
            .build();
    servers = LocalServers.start(shell, List.of(config));
    metrics = URI.create("http://" + config.http() + "/metrics");
    endpoint = member.client().toString();
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  @BeforeEach
  void fill() {
    try (KvClient kv = KvClient.builder().endpoints(endpoint).build()) {
      kv.deleteRange(KeyRange.all());
      for (String key : List.of("a", "b", "c")) {
        kv.put(key, LARGE);
      }
    }
  }

  @Test
  void onlyWritesThatWouldExceedTheDataLimitAreRejected() {
    try (KvClient kv = KvClient.builder().endpoints(endpoint).build()) {
      assertThatThrownBy(() -> kv.put("d", LARGE))
          .isInstanceOfSatisfying(
              LimitExceededException.class,
              refused -> {
                assertThat(refused.outcome()).isEqualTo(Outcome.NOT_APPLIED);
                assertThat(refused)
                    .hasMessage(
                        "Store is full: 1.15 MiB needed, limit 976.56 KiB. Delete keys, or raise max-data and, with the memory engine, -Xmx on each server. Free disk space if 'kv status' reports a full disk. [NOT_APPLIED]");
                assertThat(refused.limit()).isEqualTo(LIMIT);
              });
      assertThatThrownBy(() -> kv.append("a", LARGE)).isInstanceOf(LimitExceededException.class);
      assertThatThrownBy(() -> kv.put("d", LARGE, If.absent()))
          .isInstanceOf(LimitExceededException.class);

      assertThat(kv.get("d").found()).isFalse();
      assertThat(kv.put("a", "less").applied()).isTrue();
      assertThat(kv.put("d", LARGE).applied()).as("there is room again").isTrue();
      kv.delete("b");
      assertThat(kv.put("e", LARGE).applied()).isTrue();
    }
  }

  @Test
  void aDeleteBatchedWithRejectedWritesIsStillApplied() {
    try (AsyncKvClient kv = KvClient.builder().endpoints(endpoint).buildAsync()) {
      List<KvFuture<PutResult>> puts = new ArrayList<>();
      List<KvFuture<DeleteResult>> deletes = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        puts.add(kv.put("more " + i, LARGE));
        deletes.add(kv.delete("none " + i));
      }
      deletes.forEach(KvFuture::join);
      for (KvFuture<PutResult> put : puts) {
        assertThatThrownBy(put::join).hasCauseInstanceOf(LimitExceededException.class);
        assertThat(kv.resolve(put.requestId().orElseThrow()).join())
            .isInstanceOfAny(Resolution.NeverApplied.class, Resolution.RefusedByLimit.class);
      }
    }
  }

  @Test
  void statusWarnsWhenTheDataIsNearItsLimit() {
    try (KvClient kv = KvClient.builder().endpoints(endpoint).build()) {
      // The last rejected write decides whether the store is full, and this one fits again.
      kv.put("d", new byte[60_000]);
      assertThatThrownBy(() -> kv.put("e", new byte[60_000]))
          .isInstanceOf(LimitExceededException.class);
      kv.delete("d");
    }
    Map<String, String> environment = Map.of(Endpoints.VARIABLE, endpoint);
    assertThat(Run.kv(environment, new byte[0], "status").out())
        .contains("n1 is almost full: 900303 of 1000000 bytes", "and -Xmx on each server");
  }

  @Test
  void theStoreIsReportedFullWhileARejectedWriteWouldNotFit() throws IOException {
    try (KvClient kv = KvClient.builder().endpoints(endpoint).build()) {
      assertThatThrownBy(() -> kv.put("d", LARGE)).isInstanceOf(LimitExceededException.class);
      assertThat(metrics()).contains("ratiskv_store_full 1.0");
      assertThat(Run.kv("status", "--endpoints", endpoint).out()).contains("n1 is full: ");

      kv.delete("a");
      assertThatThrownBy(() -> kv.put("never fits", "x".repeat((int) LIMIT)))
          .isInstanceOf(LimitExceededException.class);
      assertThat(metrics()).contains("ratiskv_store_full 0.0");
    }
  }

  private static String metrics() throws IOException {
    try (InputStream in = metrics.toURL().openStream()) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }
}
