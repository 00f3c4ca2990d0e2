package io.ratiskv.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.AppendResult;
import io.ratiskv.client.Codec;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvFuture;
import io.ratiskv.client.KvMap;
import io.ratiskv.client.Lease;
import io.ratiskv.client.MapScan;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.RequestId;
import io.ratiskv.client.Tls;
import io.ratiskv.internal.OperatorCalls;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.process.ServerProcess;
import io.ratiskv.protocol.v1.DiagnosticsGrpc;
import io.ratiskv.protocol.v1.ListLeasedKeysRequest;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests authorization by the role and name in a certificate. */
@Slow
class AccessIT {
  @TempDir static Path folder;

  private static TlsServers servers;
  private static TlsFolder files;

  @BeforeAll
  static void start() throws IOException {
    servers = new TlsServers(folder);
    files = servers.files;
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static KvClient client(String role, String name) throws IOException {
    return servers.client(files.client(files.clients, role, name));
  }

  private static void assertDenied(Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(
            AccessDeniedException.class,
            e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED))
        .hasMessageNotContaining("secret");
  }

  @Test
  void aClientWithAValidCertificateReadsAndWrites() throws IOException {
    try (KvClient kv = client("client", "writer")) {
      kv.put("any", "1");
      assertThat(kv.append("any", "2").length()).isEqualTo(2);
      assertThat(kv.get("any").valueAsString()).isEqualTo("12");
    }
  }

  /** The leadership check works only if the servers accept each other's certificates. */
  @Test
  void readsAddNothingToTheLogWithTls() throws IOException {
    try (KvClient kv = client("client", "writer")) {
      Eventually.eventually(
          "reads that add nothing to the log",
          () -> {
            long logged = commitIndex();
            for (int i = 0; i < 20; i++) {
              kv.get("any");
            }
            assertThat(commitIndex()).isEqualTo(logged);
          });
    }
  }

  private static long commitIndex() {
    return servers.leader().awaitStatus().raft().commitIndex();
  }

  @Test
  void theAccessRulesDecideWhichKeysAClientReadsAndWrites() throws IOException {
    try (KvClient kv = client("client", "billing")) {
      kv.put("billing/1", "x");
      kv.put("shared/1", "y");
      assertThat(kv.get("shared/1").valueAsString()).isEqualTo("y");
      assertDenied(() -> kv.put("other", "secret"));
      assertDenied(() -> kv.get("billing/1"));
      // The client remains usable after a denied call.
      kv.append("billing/1", "z");
    }
  }

  record OrderKey(String tenant, String item) {}

  @ParameterizedTest
  @CsvSource({"acme, acme, acme%23", "smith, Smith & Co, Smith%2520&%2520Co%23"})
  void oneRuleGivesATenantAllOfItsKeysAndNoOthers(String name, String tenant, String inUrl)
      throws IOException {
    try (KvClient kv = client("client", name)) {
      var orders = KvMap.of(kv, "orders/", Codec.ordered(OrderKey.class), Codec.strings());
      OrderKey pears = new OrderKey(tenant, "pears");
      orders.set(pears, "3");
      orders.set(new OrderKey(tenant, "apples"), "4");

      MapScan<OrderKey, String> own = orders.select(tenant);
      assertThat(own.list()).hasSize(2);
      assertThat(own.descending().after(pears).count()).isOne();
      assertThat(own.startingWith("pe").count()).isOne();
      assertThat(orders.select(pears).count()).isOne();
      assertThat(kv.<Long>read(view -> view.map(orders).select(tenant).count())).isEqualTo(2);
      kv.transact(tx -> {
        tx.map(orders).put(pears, "" + tx.map(orders).select(tenant).count());
        return null;
      });
      assertThat(
              http(servers.httpPort(servers.leader()), "GET /kv/orders/" + inUrl + "pears", name))
          .startsWith("HTTP/1.1 200 ");
      try (Mirror mirror = kv.mirror(own.range())) {
        assertThat(mirror.entries()).hasSize(2);
      }
      assertThat(kv.deleteRange(own.range())).isEqualTo(2);

      for (String other : List.of(tenant + "-2", tenant + "#", tenant + " ")) {
        assertDenied(() -> orders.set(new OrderKey(other, "pears"), "secret"));
        assertDenied(() -> orders.select(other).list());
      }
      assertDenied(() -> orders.select().startingWith(tenant).list());
    }
  }

  @Test
  void aForbiddenWriteDoesNotFailTheWritesBatchedWithIt() throws IOException {
    try (KvClient kv = client("client", "billing")) {
      List<KvFuture<AppendResult>> allowed = new ArrayList<>();
      List<KvFuture<AppendResult>> forbidden = new ArrayList<>();
      for (int i = 0; i < 200; i++) {
        allowed.add(kv.async().append("billing/together", "x"));
        forbidden.add(kv.async().append("other", "x"));
      }
      for (int i = 0; i < 200; i++) {
        assertThat(allowed.get(i).join().length()).isEqualTo(i + 1);
        assertThatThrownBy(forbidden.get(i)::join).hasCauseInstanceOf(AccessDeniedException.class);
      }
    }
  }

  @Test
  void theReadOnlyRoleCannotWrite() throws IOException {
    try (KvClient kv = client("read-only", "dashboard")) {
      assertThat(kv.get("shared/nothing").found()).isFalse();
      assertDenied(() -> kv.put("shared/1", "x"));
    }
  }

  @Test
  void onlyTheAdminRoleMayCallTheAdminService() throws IOException {
    String leader = servers.leader().endpoint();
    try (KvAdmin ops = servers.admin(servers.admin);
        KvAdmin client = servers.admin(files.client(files.clients, "client", "nosy"))) {
      assertThat(client.status(leader).server()).isEqualTo(servers.leader().id());
      assertThatThrownBy(() -> client.snapshot(leader))
          .isInstanceOf(AccessDeniedException.class)
          .hasMessageContaining("client/nosy is not permitted to call TakeSnapshot")
          .hasMessageContaining("the admin role");
      assertThatThrownBy(() -> client.removeMember(leader, "n1"))
          .isInstanceOf(AccessDeniedException.class);
      assertThatThrownBy(() -> client.transferLeadership(leader, "n1"))
          .isInstanceOf(AccessDeniedException.class);
      assertThatThrownBy(() -> client.backup(leader, OutputStream.nullOutputStream()))
          .isInstanceOf(AccessDeniedException.class);
      assertThat(ops.snapshot(leader)).isNotNegative();
      assertThat(ops.backup(leader, OutputStream.nullOutputStream())).isPositive();
    }
  }

  @Test
  void aMonitorGetsNoKeyAndNoBackupFromAnyServer() throws IOException {
    Tls tls = files.client(files.clients, "monitor", "probe");
    try (KvClient kv = servers.client(tls);
        KvAdmin admin = servers.admin(tls)) {
      assertDenied(() -> kv.stale().get("shared/1"));
      for (ServerProcess server : servers.all()) {
        assertThat(admin.status(server.endpoint()).server()).isEqualTo(server.id());
        assertThatThrownBy(() -> admin.backup(server.endpoint(), OutputStream.nullOutputStream()))
            .isInstanceOf(AccessDeniedException.class);
        int port = servers.httpPort(server);
        assertThat(http(port, "GET /cluster", "probe")).startsWith("HTTP/1.1 200 ");
        for (String request :
            List.of("GET /kv/shared/1", "PUT /kv/shared/1", "GET /kv/", "GET /kv/?watch")) {
          assertThat(http(port, request, "probe")).startsWith("HTTP/1.1 403 ");
        }
      }
    }
  }

  @Test
  void aClientWatchesTheKeysThatItMayRead() throws IOException {
    try (KvClient kv = client("client", "billing")) {
      kv.put("shared/watched", "x");
      try (Mirror shared = kv.mirror(KeyRange.prefix("shared/"))) {
        assertThat(shared.get("shared/watched").valueAsString()).isEqualTo("x");
      }
      assertDenied(() -> kv.mirror(KeyRange.prefix("billing/")));
    }
  }

  /** The server's own certificate may access all keys, so it must not be used for the request. */
  @Test
  void anHttpRequestHasThePermissionsOfItsCertificateOnEveryServer() throws IOException {
    files.client(files.clients, "client", "billing");
    files.client(files.clients, "read-only", "dashboard");
    for (ServerProcess server : servers.all()) {
      int port = servers.httpPort(server);
      assertThat(http(port, "PUT /kv/billing/http", "billing")).startsWith("HTTP/1.1 20");
      assertThat(http(port, "GET /kv/billing/http", "billing")).startsWith("HTTP/1.1 403 ");
      assertThat(http(port, "PUT /kv/other", "billing"))
          .startsWith("HTTP/1.1 403 ")
          .endsWith("client/billing is not permitted to write this key or prefix\n");
      assertThat(http(port, "GET /kv/?prefix=share", "billing")).startsWith("HTTP/1.1 403 ");
      assertThat(http(port, "PUT /kv/shared/http", "billing")).startsWith("HTTP/1.1 20");
      assertThat(http(port, "GET /kv/shared/http", "billing")).contains("Allow: GET, HEAD, PUT");
      assertThat(http(port, "GET /kv/shared/http", "dashboard"))
          .startsWith("HTTP/1.1 200 ")
          .contains("Allow: GET, HEAD\r\n");
      assertThat(http(port, "GET /kv/shared/nothing", "dashboard")).startsWith("HTTP/1.1 404 ");
      assertThat(http(port, "DELETE /kv/shared/nothing", "dashboard")).startsWith("HTTP/1.1 403 ");
      assertThat(Wire.ask(port, "GET /kv/shared/1", null, null)).startsWith("HTTP/1.1 403 ");
    }
  }

  private static String http(int port, String request, String name) throws IOException {
    return Wire.ask(port, request, files.path(name + ".crt"), files.path(name + ".key"));
  }

  @Test
  void aCertificateWithoutARoleIsDenied() throws IOException {
    files
        .clients
        .certify("x", "https://example.com/", List.of(), Duration.ofHours(1))
        .write(files.path("x.crt"), files.path("x.key"));
    try (KvClient kv = servers.client(files.tls("x"))) {
      assertThatThrownBy(() -> kv.get("any"))
          .isInstanceOf(AccessDeniedException.class)
          .hasMessageContaining("has no role");
    }
  }

  @Test
  void aSessionBelongsToItsPrincipalAlone() throws IOException {
    try (KvClient first = client("client", "writer");
        KvClient second = client("client", "writer2")) {
      first.put("shared/session", "1");
      long epoch = servers.leader().awaitStatus().epoch();
      // Session ids are sequential, so they can be guessed. The second client has no session yet.
      List<String> answers = new ArrayList<>();
      for (int session = 1; session <= 20; session++) {
        answers.add(answer(second, new RequestId(epoch, session, 1, 0)));
      }
      assertThat(answers).anyMatch(answer -> answer.contains("belongs to another principal"));
      assertThat(answers).noneMatch(answer -> answer.contains("Applied"));
      first.put("shared/session", "2");
    }
  }

  @Test
  void sizesObeyTheAccessRulesAndOnlyAnAdministratorSeesTheHoldersOfLeases() throws IOException {
    OperatorCalls<KvClient, KvAdmin> calls = OperatorCalls.get();
    var method = DiagnosticsGrpc.getListLeasedKeysMethod();
    var request = ListLeasedKeysRequest.newBuilder().setLimit(100).build();
    Tls tenant = files.client(files.clients, "client", "acme");
    try (KvClient kv = servers.client(tenant);
        KvAdmin denied = servers.admin(tenant);
        KvAdmin admin = servers.admin(files.client(files.clients, "admin", "oncall"));
        Lease lease = kv.lease(Duration.ofMinutes(1))) {
      kv.put("orders/acme#lock", "secret", lease);
      List<Integer> sizes = new ArrayList<>();
      calls.scanSizes(kv, "orders/acme#lock", entry -> sizes.add(entry.getValueSize()));
      assertThat(sizes).containsExactly(6);
      assertDenied(() -> calls.scanSizes(kv, "orders/", entry -> {}));

      // The followers relay the call, once they know the leader.
      var _ = servers.leadership();
      for (ServerProcess server : servers.all()) {
        assertDenied(() -> calls.call(denied, server.endpoint(), method, request));
        Eventually.eventually(
            "the holder is listed",
            () ->
                assertThat(calls.call(admin, server.endpoint(), method, request).getRowsList())
                    .anyMatch(row ->
                        row.getConnected()
                            && row.getClient().getPrincipal().equals("client/acme")));
      }
    }
  }

  private static String answer(KvClient kv, RequestId id) {
    return kv.async().resolve(id).handle((found, failure) -> found + " " + failure).join();
  }
}
