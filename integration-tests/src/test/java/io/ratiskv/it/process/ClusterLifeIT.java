package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.Tls;
import io.ratiskv.it.Eventually;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.BeforeRelease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the operations manual through the life of a cluster. Every server is restarted after
 * every step, and no server's {@code id} setting ever changes.
 */
@BeforeRelease
class ClusterLifeIT {
  /** Stands for the address of a machine on its network. */
  private static final String HOST = "127.0.0.2";

  @TempDir Path folder;
  private final List<ServerProcess> servers = new ArrayList<>();

  /** The settings of the operator's commands, as environment variables. */
  private final Map<String, String> operator = new HashMap<>();

  private String serversSetting = "";
  private boolean hasTls;
  private int restarts;

  @AfterEach
  void stop() {
    servers.forEach(ServerProcess::close);
  }

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void aClusterSurvivesARestartAfterEveryStepOfItsLife() throws IOException {
    ServerProcess first = install("n1");
    serversSetting = first.member().replace(HOST, "127.0.0.1");
    operator.put("KV_ENDPOINTS", "127.0.0.1:" + first.clientPort());
    start(first, "server");
    awaitReady();
    restartAll();

    // Move it to the network.
    serversSetting = first.member();
    operator.put("KV_ENDPOINTS", first.endpoint());
    restartAll();
    assertThat(members()).isEqualTo(first.member());

    // Grow. The new servers must reach the first at its new address.
    ServerProcess second = add("n2");
    ServerProcess third = add("kv-3");
    lead(second);
    restartAll();

    rejoin(second, "n2-2");
    rejoin(third, "kv-3-[0-9a-f]{8}");
    restartAll();

    serversSetting = members();
    restartAll();
    lead(second);

    // A second rejoin must not take the id of the first.
    rejoin(second, "n2-3");
    issueCertificates();
    turnOnTls();
    restartAll();

    issueCertificates();
    servers.forEach(this::awaitRenewal);
    restartAll();

    kv("backup", file("monday"));
    assertThat(kv("offline", "verify", file("monday"))).contains("whole");
    restartAll();

    remove(third, third.id());
    assertThat(KvProgram.runInProcess(operator, "member", "remove", "n2").output())
        .contains("may have rejoined as n2-3");
    restartAll();
    remove(second, "n2-3");
    serversSetting = members();
    restartAll();
    assertThat(members()).isEqualTo(first.member());
    assertThat(first.unexpectedEnds()).isEmpty();
  }

  private ServerProcess install(String name) {
    Placement placement = Placement.plain(folder.resolve(name)).at(HOST, List.of());
    ServerProcess server =
        new ServerProcess(
            name, placement, FreePorts.next(), FreePorts.next(), folder.resolve(name + ".out"));
    servers.add(server);
    return server;
  }

  private ServerProcess add(String name) throws IOException {
    ServerProcess server = install(name);
    serversSetting += "," + server.member();
    start(server, "server", "--join");
    awaitOutput(server, "listens");
    kv("member", "add", server.member());
    return server;
  }

  private void rejoin(ServerProcess server, String expectedId) throws IOException {
    server.stop();
    Rot.delete(server.data());
    start(server, "rejoin");
    awaitOutput(server, "is a member and has caught up");
    awaitReady();
    assertThat(members()).containsPattern(expectedId + "=" + server.endpoint());
  }

  private void remove(ServerProcess server, String name) {
    server.expectEnd(0);
    assertThat(kv("member", "remove", name)).doesNotContain(server.endpoint());
    assertThat(server.awaitEnd(Eventually.TIMEOUT)).isZero();
    assertThat(server.unexpectedEnds()).isEmpty();
    servers.remove(server);
    server.close();
  }

  private void lead(ServerProcess server) {
    Eventually.eventually(server + " leads", () -> kv("member", "transfer", server.id()));
    awaitReady();
  }

  private void issueCertificates() {
    servers.forEach(server -> kv("certificate", "--folder", file(""), "peer", server.id(), HOST));
    kv("certificate", "--folder", file(""), "admin", "alice");
  }

  /** Connects with a client that trusts nothing but the server's new certificate. */
  private void awaitRenewal(ServerProcess server) {
    Tls pinned =
        Tls.trusting(folder.resolve("peer-" + server.id() + ".crt"))
            .with(folder.resolve("admin-alice.crt"), folder.resolve("admin-alice.key"));
    try (KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT, pinned)) {
      Eventually.eventually(
          server + " presents its new certificate",
          () -> assertThatCode(() -> admin.status(server.endpoint())).doesNotThrowAnyException());
    }
  }

  private void turnOnTls() throws IOException {
    Files.writeString(folder.resolve("access-rules"), "client/* read,write *\n");
    hasTls = true;
    operator.put("KV_TLS_CA", file("ca.crt"));
    operator.put("KV_TLS_CERT", file("admin-alice.crt"));
    operator.put("KV_TLS_KEY", file("admin-alice.key"));
  }

  /** Restarts the cluster, and checks that it accepts a write and has all earlier ones. */
  private void restartAll() throws IOException {
    servers.parallelStream().forEach(ServerProcess::stop);
    for (ServerProcess server : servers) {
      start(server, "server");
    }
    awaitReady();
    assertThat(kv("increment", "restarts", "--timeout", "40s").strip())
        .isEqualTo(String.valueOf(++restarts));
  }

  private void start(ServerProcess server, String... command) throws IOException {
    List<String> words = new ArrayList<>(List.of(command));
    words.addAll(List.of("--id", server.id(), "--servers", serversSetting));
    words.addAll(List.of("--data", server.data().toString()));
    if (command[0].equals("server")) {
      words.add("--until-stdin-ends");
    }
    for (String port : hasTls ? List.of("--tls", "--peer-tls") : List.<String>of()) {
      String own = file("peer-" + server.id());
      words.addAll(
          List.of(
              port + "-cert",
              own + ".crt",
              port + "-key",
              own + ".key",
              port + "-ca",
              file("ca.crt")));
    }
    if (hasTls) {
      words.addAll(List.of("--access-rules", file("access-rules")));
    }
    server.start(KvProgram.command(KvProgram.classPath(), words), Set.of());
  }

  private void awaitReady() {
    servers.forEach(server -> awaitOutput(server, "listens"));
    assertThat(kv("status", "--wait", "1m")).contains(servers.size() + " of " + servers.size());
  }

  private static void awaitOutput(ServerProcess server, String text) {
    Eventually.eventually(
        server + " prints " + text, () -> assertThat(server.lastOutput()).contains(text));
  }

  private String members() {
    return kv("member", "list").lines().collect(Collectors.joining(","));
  }

  private String file(String name) {
    return folder.resolve(name).toString();
  }

  /** Runs a command that must succeed, and returns its standard output. */
  private String kv(String... arguments) {
    KvProgram.Result result = KvProgram.runInProcess(operator, arguments);
    assertThat(result.exitCode()).as("kv %s: %s", List.of(arguments), result.output()).isZero();
    return result.output();
  }
}
