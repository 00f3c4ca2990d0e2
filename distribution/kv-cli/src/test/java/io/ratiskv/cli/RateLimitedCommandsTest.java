package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.server.LocalServers;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.service.security.TlsFiles;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the bulk commands on a server that limits each principal to 100 operations per second. */
@Slow
class RateLimitedCommandsTest {
  private static final String ROW = "{'key':'rows/%d','value':'x','expiresAfterMillis':900000}";

  @TempDir Path directory;
  private String endpoint;

  /** Each command has its own principal, so that they can wait at the same time. */
  @Test
  void bulkCommandsFinishAlthoughTheLimitDelaysThemForLongerThanTheirTimeout() throws Exception {
    try (LocalServers _ = start();
        ExecutorService threads = Executors.newCachedThreadPool()) {
      Run status = kv("undo", "", "status", "--wait=60s", "--json");
      String epoch = status.out().replaceAll("(?s).*?\"epoch\":\"?(\\d+).*", "$1");
      String deletion =
          "{'key':'gone/%d','type':'delete','version':2,'previousVersion':1,'previousValue':'x',"
              + "'previousExpiresAfterMillis':900000,'time':'"
              + Instant.now()
              + "','epoch':'"
              + epoch
              + "'}";
      // The deletions have version 2.
      kv("undo", "", "put", "first", "x");
      kv("undo", "", "put", "second", "x");

      Future<Run> imported =
          threads.submit(() -> kv("import", lines(ROW, 350), "import", "-", "--timeout=4s"));
      Future<Run> appended =
          threads.submit(
              () -> kv("append", lines("%d", 700), "append", "log", "--lines", "--timeout=4s"));
      Run undone = kv("undo", lines(deletion, 350), "undo", "--timeout=4s");

      assertThat(List.of(imported.get(), appended.get(), undone))
          .extracting(run -> run.exitCode() + ": " + run.out() + run.err())
          .satisfiesExactly(
              text -> assertThat(text).startsWith("0: ").contains("imported 350 keys"),
              text -> assertThat(text).startsWith("0: 700 lines appended"),
              text -> assertThat(text).startsWith("0: 350 keys restored"));
    }
  }

  private LocalServers start() throws IOException {
    Run.kv("certificate", "--folder=" + directory, "peer", "n1", "127.0.0.1");
    for (String name : List.of("import", "append", "undo")) {
      Run.kv("certificate", "--folder=" + directory, "admin", name);
    }
    TlsFiles files = new TlsFiles(file("peer-n1.crt"), file("peer-n1.key"), file("ca.crt"));
    Path rules = Files.writeString(file("rules"), "client/* read,write *\n");
    ClientLimits usual = SecurityConfig.NONE.limits();
    ClientLimits limits = new ClientLimits(usual.connections(), usual.streams(), 100);
    List<Member.Endpoint> ports =
        FreePorts.next(2).stream().map(port -> new Member.Endpoint("127.0.0.1", port)).toList();
    Member member = new Member("n1", ports.get(0), ports.get(1));
    endpoint = member.client().toString();
    ServerConfig config =
        ServerConfig.builder("test", "n1", List.of(member), file("n1"))
            .security(new SecurityConfig(files, files, rules, false, limits))
            .build();
    return LocalServers.start(Shell.ofProcess(), List.of(config));
  }

  private Path file(String name) {
    return directory.resolve(name);
  }

  private Run kv(String caller, String input, String... arguments) {
    Map<String, String> environment =
        Map.of(
            "HOME", directory.toString(),
            "KV_ENDPOINTS", endpoint,
            "KV_TLS_CA", file("ca.crt").toString(),
            "KV_TLS_CERT", file("admin-" + caller + ".crt").toString(),
            "KV_TLS_KEY", file("admin-" + caller + ".key").toString());
    return Run.kv(environment, input.getBytes(UTF_8), arguments);
  }

  /** Returns numbered lines, with double quotes instead of single ones. */
  private static String lines(String format, int count) {
    return IntStream.range(0, count)
        .mapToObj(number -> format.formatted(number).replace('\'', '"') + "\n")
        .collect(joining());
  }
}
