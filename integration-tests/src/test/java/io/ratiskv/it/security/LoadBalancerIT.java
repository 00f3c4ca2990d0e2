package io.ratiskv.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.Firewall;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.Tls;
import io.ratiskv.client.internal.net.Channels;
import io.ratiskv.client.internal.net.ClientTlsFiles;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.NetworkThreads;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.process.ServerProcess;
import io.ratiskv.it.process.Tool;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.Headers;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.ListMembersRequest;
import io.ratiskv.recipes.KvLock;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests mutual TLS clients that reach the cluster only through HAProxy or one follower. */
@Slow
class LoadBalancerIT {
  private static TlsServers servers;
  private static Process haproxy;
  private static String balancer;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    Tool.HAPROXY.require();
    servers = new TlsServers(directory);
    balancer = "127.0.0.1:" + FreePorts.next();
    StringBuilder config =
        new StringBuilder(
            """
            global
              maxconn 200
            listen kv
              mode tcp
              balance roundrobin
              timeout connect 5s
              timeout client 1m
              timeout server 1m
              bind %s
            """
                .formatted(balancer));
    servers
        .all()
        .forEach(each -> config.append("  server " + each.id() + " " + each.endpoint() + "\n"));
    Path file = Files.writeString(directory.resolve("haproxy.cfg"), config);
    haproxy =
        new ProcessBuilder(Tool.program("haproxy"), "-db", "-f", file.toString())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("haproxy.out").toFile())
            .start();
  }

  @AfterAll
  static void stop() {
    if (haproxy != null) {
      haproxy.destroyForcibly();
    }
    if (servers != null) {
      servers.close();
    }
  }

  private static Tls certificate(String role, String name) throws IOException {
    return servers.files.client(servers.files.clients, role, name);
  }

  private static KvClient reachingOnly(String endpoint, Tls tls) {
    return Firewall.around(KvClient.builder(), tls, other -> !other.equals(endpoint))
        .endpoints(endpoint)
        .timeout(Eventually.TIMEOUT)
        .build();
  }

  private static ServerProcess follower() {
    ServerProcess leader = servers.leader();
    return servers.all().stream().filter(each -> each != leader).findFirst().orElseThrow();
  }

  @Test
  void everyKindOfCallWorksThroughTheLoadBalancerWhicheverServerIsLeader() throws Exception {
    Duration ttl = Duration.ofSeconds(12);
    try (KvClient kv = reachingOnly(balancer, certificate("client", "writer"));
        KvAdmin admin = servers.admin(servers.admin);
        Mirror mirror = kv.mirror(KeyRange.prefix("led/"));
        KvLock.Held lock = new KvLock(kv, "balanced", ttl).acquire()) {
      int count = 0;
      for (ServerProcess next : servers.all()) {
        Eventually.eventually(
            next.id() + " leads", () -> assertThat(servers.transfer(balancer, next)).isTrue());

        String key = "led/" + next.id();
        kv.append(key, "once");
        assertThat(kv.get(key).valueAsString()).isEqualTo("once");
        assertThat(kv.count(KeyRange.prefix("led/"))).isEqualTo(++count);
        Eventually.until("the mirror has " + key, () -> mirror.get(key).found());
      }
      kv.put("one TTL later", "", Expiry.after(ttl));
      for (int i = 0; i < servers.all().size(); i++) {
        assertThat(admin.backup(balancer, OutputStream.nullOutputStream())).isPositive();
      }
      Eventually.until("the lock has needed a renewal", () -> !kv.get("one TTL later").found());
      assertThat(lock.isHeld()).isTrue();
    }
  }

  @Test
  void theAccessRulesApplyToTheCallerAndNotToTheServerThatRelays() throws IOException {
    Tls billing = certificate("client", "billing");
    try (KvClient kv = reachingOnly(follower().endpoint(), billing);
        KvAdmin admin = servers.admin(billing)) {
      kv.put("billing/1", "allowed");

      assertThatThrownBy(() -> kv.put("other", "v")).isInstanceOf(AccessDeniedException.class);
      assertThatThrownBy(() -> kv.get("billing/1")).isInstanceOf(AccessDeniedException.class);
      assertThatThrownBy(() -> kv.count(KeyRange.all())).isInstanceOf(AccessDeniedException.class);
      assertThatThrownBy(() -> kv.stale().get("billing/1"))
          .isInstanceOf(AccessDeniedException.class);
      assertThatThrownBy(() -> admin.members(follower().endpoint()))
          .isInstanceOf(AccessDeniedException.class);
    }
  }

  @Test
  void aClientCannotImpersonateAnotherCaller() throws IOException {
    certificate("client", "billing");
    TlsFolder files = servers.files;
    Channels channels =
        new Channels(
            new ClientTlsFiles(
                List.of(files.path("peers-ca.crt")),
                files.path("billing.crt"),
                files.path("billing.key")));
    Metadata claim = new Metadata();
    claim.put(Headers.RELAY, "1");
    claim.put(Headers.CALLER, "admin/ops");

    NetworkThreads.join();
    try {
      for (ServerProcess server : servers.all()) {
        ManagedChannel channel =
            channels.open(Endpoint.parse(server.endpoint()), NetworkThreads.next());
        var admin =
            AdminGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(claim));
        assertThatThrownBy(() -> admin.listMembers(ListMembersRequest.getDefaultInstance()))
            .hasMessage("PERMISSION_DENIED: only a server may call on behalf of a client");
        channel.shutdownNow();
      }
    } finally {
      NetworkThreads.leave();
    }
  }
}
