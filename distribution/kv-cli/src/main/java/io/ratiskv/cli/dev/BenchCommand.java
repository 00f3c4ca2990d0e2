package io.ratiskv.cli.dev;

import io.ratiskv.cli.connection.ClientOptions;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.StandardOutput;
import io.ratiskv.cli.server.StorageOptions;
import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "bench",
    header = "Measures a cluster's throughput and latency.",
    description = {
      "Without --rate, the load is closed-loop: each response triggers the next request. With"
          + " --rate, it is open-loop: requests follow a fixed schedule, and latency is measured"
          + " from the scheduled time, even while the cluster stalls.",
      "Puts a heavy load on the cluster and leaves behind keys with the prefix 'bench'."
    },
    footer = {
      "",
      "Examples; the first measures puts on three temporary servers:",
      "  kv bench --start",
      "  kv bench --start --mix put=50,get=40,append=10 --keys 100000 --zipfian",
      "  kv bench --endpoints kv1:7001,kv2:7001,kv3:7001 --rate 5000 --json result.json"
    })
public final class BenchCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

  /** How long the JIT compilers of new servers can stay busy on a small machine. */
  private static final Duration COMPILATION = Duration.ofMinutes(2);

  /** The upper limit for {@code --server-count}. */
  private static final int MAX_SERVERS = 9;

  private final Shell shell;
  @Mixin private ClientOptions client = new ClientOptions();
  @Mixin private LoadOptions load = new LoadOptions();
  @Mixin private StorageOptions storage = new StorageOptions();

  @Option(
      names = "--start",
      description =
          "Start servers on this machine, each in a separate process, and stop them afterwards."
              + " --engine, --disk-cache, --watch-history and --max-data apply only to these servers.")
  private boolean start;

  @Option(
      names = "--server-count",
      paramLabel = "NUMBER",
      description = "With --start: the number of servers, from 1 to 9. Default: 3.")
  private int serverCount = 3;

  @Option(
      names = "--slow-follower",
      description =
          "With --start: slow one follower to a tenth of its speed by pausing and resuming it"
              + " five times per second.")
  private boolean slowFollower;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "With --start: where to create the temporary data directory. Its disk affects the"
              + " result. Default: the system's temporary directory.")
  private Path data = Path.of(System.getProperty("java.io.tmpdir", "."));

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "Also write the result to this file as JSON, with latencies in microseconds.")
  private @Nullable Path json;

  public BenchCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() throws InterruptedException {
    Workload workload = load.workload();
    LoadOptions.require(serverCount, 1, MAX_SERVERS, "--server-count");
    if (slowFollower && serverCount == 1) {
      throw new CommandException(ExitCode.USAGE, "--slow-follower requires at least two servers");
    }
    if (!start) {
      return measure(
          workload,
          client.builder(TIMEOUT),
          client.endpoints(),
          List.of(),
          client.connection().tls());
    }
    shell.note("starting " + Count.of(serverCount, "server"));
    try (BenchServers servers = new BenchServers(shell, data, serverCount, slowFollower, storage)) {
      List<String> endpoints = servers.endpoints();
      KvClientBuilder own = KvClient.builder().endpoints(endpoints).timeout(TIMEOUT);
      int code = measure(workload, own, endpoints, servers.processes(), null);
      servers.requireAllRunning();
      return code;
    }
  }

  private int measure(
      Workload workload,
      KvClientBuilder connection,
      List<String> endpoints,
      List<ProcessHandle> servers,
      @Nullable Tls tls)
      throws InterruptedException {
    List<AsyncKvClient> clients = new ArrayList<>();
    try (KvAdmin admin = KvAdmin.withTimeout(STATUS_TIMEOUT, tls)) {
      for (int i = 0; i < load.connections; i++) {
        clients.add(connection.buildAsync());
      }
      long before = duplicates(admin, endpoints);
      if (workload.reads()) {
        shell.note("loading " + load.keys + " keys");
        workload.load(clients);
      }
      List<Load.Target> targets = new ArrayList<>();
      clients.forEach(each -> targets.add(kind -> workload.call(kind, each)));
      Measurement result =
          new Load(load, workload::nextKind, targets, System.nanoTime()).run(servers, shell::note);
      long after = duplicates(admin, endpoints);
      Map<String, String> labels = new LinkedHashMap<>();
      labels.put("workload", workload.toString());
      labels.put("load", load.toString());
      labels.put("endpoints", String.join(",", endpoints));
      boolean isKnown = before >= 0 && after >= before; // A restart resets the counter.
      labels.put("repeatedBatches", isKnown ? Long.toString(after - before) : "unknown");
      BenchServers.mebibytes(servers)
          .ifPresent(sum -> labels.put("serverMebibytes", Long.toString(sum)));
      report(result, labels);
      return (result.isEmpty() ? ExitCode.NOT_APPLIED : ExitCode.DONE).number();
    } catch (CompletionException e) {
      throw e.getCause() instanceof KvException failure ? failure : e;
    } finally {
      clients.forEach(AsyncKvClient::close);
    }
  }

  /**
   * Returns the highest count of deduplicated batches that any server reports since its start, or
   * -1 if no server responds.
   */
  private static long duplicates(KvAdmin admin, List<String> endpoints) {
    long most = -1;
    for (String endpoint : endpoints) {
      try {
        most = Math.max(most, admin.status(endpoint).sessions().duplicates());
      } catch (KvException e) {
        // Another server may respond.
      }
    }
    return most;
  }

  private void report(Measurement result, Map<String, String> labels) {
    shell.say(labels.get("workload") + ", " + labels.get("load"));
    shell.say("");
    result.lines().forEach(shell::say);
    shell.say("retried batches deduplicated by the servers: " + labels.get("repeatedBatches"));
    if (labels.containsKey("serverMebibytes")) {
      shell.say("total server memory: " + labels.get("serverMebibytes") + " MiB");
    }
    if (start && load.warm.compareTo(COMPILATION) < 0) {
      shell.say(
          "new servers are much slower while they compile their code: for the warm rate, use"
              + " --warm %ds".formatted(COMPILATION.toSeconds()));
    }
    if (json != null && StandardOutput.isNamedBy(json)) {
      shell.say(result.json(labels));
    } else if (json != null) {
      try {
        Files.writeString(json, result.json(labels) + "\n");
      } catch (IOException e) {
        throw new CommandException(
            ExitCode.NOT_APPLIED, "cannot write " + json + ": " + e.getMessage(), e);
      }
    }
    shell.flush();
  }
}
