package io.ratiskv.it.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.Firewall;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.BeforeRelease;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests servers whose heaps are small for their data or their load. Servers count from 0. */
@BeforeRelease
class SmallHeapsIT {
  private static final String REJECTED =
      "ratiskv_requests_total{kind=\"batch\",outcome=\"overloaded\"} ";

  @TempDir Path directory;

  private final List<Integer> ports = FreePorts.next(9);
  private final List<Process> processes = new ArrayList<>();
  private final List<AsyncKvClient> clients = new ArrayList<>();

  @AfterEach
  void stop() {
    clients.forEach(AsyncKvClient::close);
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  void aServerWithTooLittleHeapIsToldWhatItNeedsAndDoesNotBecomeAMember() throws Exception {
    Process leader = start(0, 1, 768);
    try (KvClient kv = client().build()) {
      for (int i = 0; i < 1_200; i++) {
        kv.put("k" + i, new byte[100_000]);
      }
      run("snapshot");
      // The second snapshot lets the server purge its log.
      kv.put("a", "b");
      run("snapshot");

      assertExit(start(1, 2, 96, "--join"), 1, 5);
      Process joiner = start(1, 2, 120, "--join");
      Path adding = directory.resolve("add");
      processes.add(
          KvProgram.start(adding, "member", "add", member(1), "--endpoints", endpoint(0)));
      assertExit(joiner, 1, 25);

      kv.put("the cluster", "still has its quorum");
      assertThat(run("member", "list")).doesNotContain("n1=");
    }
    leader.destroyForcibly().waitFor();

    assertExit(start(0, 1, 96), 0, 5);
    assertExit(start(0, 1, 120), 0, 5);
    // The data is far beyond the limit of this heap, but it fits.
    start(0, 1, 192);
    try (KvClient kv = client().build()) {
      assertThat(kv.get("k1199").value()).hasSize(100_000);
    }
  }

  @ParameterizedTest
  @CsvSource({"128, true", "128, false", "1024, false"})
  void aBurstOfLargePutsIsNotResentOverAndOver(int heapMib, boolean isRelayed) throws Exception {
    IntStream.range(0, 3).forEach(server -> start(server, 3, heapMib));
    run("status", "--wait", "90s");
    run("member", "transfer", "n0");
    for (int i = 0; i < 20; i++) {
      KvClientBuilder relayed =
          Firewall.aroundNamed(client().endpoints(endpoint(1)), endpoint(0)::equals);
      clients.add((isRelayed ? relayed : client()).buildAsync());
      clients.get(i).put("greeting", "hello").join();
    }

    byte[] value = new byte[1_000_000];
    List<CompletableFuture<?>> puts = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      puts.add(clients.get(i % 20).put("k" + i % 4, value));
    }
    puts.forEach(CompletableFuture::join);

    // Clients that resend all their batches cause 12 to 20 rejections per put.
    assertThat(rejectedBatches()).isLessThan(8 * puts.size());
  }

  private double rejectedBatches() throws IOException {
    URI metrics = URI.create("http://127.0.0.1:" + ports.get(6) + "/metrics");
    try (InputStream in = metrics.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      return new String(in.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> line.startsWith(REJECTED))
          .mapToDouble(line -> Double.parseDouble(line.substring(REJECTED.length())))
          .findAny()
          .orElseThrow();
    }
  }

  private void assertExit(Process process, int server, int code) throws Exception {
    boolean hasExited = process.waitFor(1, TimeUnit.MINUTES);
    String output = Files.readString(log(server));
    assertThat(hasExited).as(output).isTrue();
    assertThat(process.exitValue()).as(output).isEqualTo(code);
    assertThat(output.lines().filter(line -> line.matches("(error: |as it warned|server n).*")))
        .as(output)
        .anyMatch(line -> line.matches(".*[:,] the data takes at least 114 MiB.*-Xmx448m.*"));
  }

  /** Starts a server whose settings list this many members. */
  private Process start(int server, int members, int heapMib, String... options) {
    String servers =
        IntStream.range(0, members).mapToObj(this::member).collect(Collectors.joining(","));
    List<String> arguments = new ArrayList<>(List.of("server", "--id", "n" + server));
    arguments.addAll(List.of("--servers", servers, "--data", directory + "/n" + server));
    arguments.addAll(List.of("--http", "127.0.0.1:" + ports.get(6 + server)));
    arguments.addAll(List.of(options));
    List<String> command = new ArrayList<>(KvProgram.command(KvProgram.classPath(), arguments));
    // With this collector, the whole of -Xmx is usable.
    command.set(command.indexOf("-XX:+UseSerialGC"), "-XX:+UseG1GC");
    command.add(command.indexOf("-cp"), "-Xmx" + heapMib + "m");
    try {
      Process process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(log(server).toFile())
              .start();
      processes.add(process);
      return process;
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private String run(String... arguments) {
    var result = KvProgram.runInProcess(Map.of("KV_ENDPOINTS", endpoint(0)), arguments);
    assertThat(result.exitCode()).as(result.output()).isZero();
    return result.output();
  }

  private KvClientBuilder client() {
    return KvClient.builder().endpoints(endpoint(0)).timeout(Duration.ofMinutes(1));
  }

  private Path log(int server) {
    return directory.resolve("log" + server);
  }

  private String endpoint(int server) {
    return "127.0.0.1:" + ports.get(server);
  }

  private String member(int server) {
    return "n" + server + "=" + endpoint(server) + "/127.0.0.1:" + ports.get(3 + server);
  }
}
