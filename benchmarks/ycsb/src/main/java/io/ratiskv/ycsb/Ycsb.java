package io.ratiskv.ycsb;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import site.ycsb.WorkloadException;
import site.ycsb.measurements.Measurements;
import site.ycsb.measurements.exporter.TextMeasurementsExporter;
import site.ycsb.workloads.CoreWorkload;

/** Runs YCSB's workloads on two empty clusters. It prints figures only if all checks pass. */
@Command(name = "run.sh", mixinStandardHelpOptions = true, showDefaultValues = true)
final class Ycsb implements Callable<Integer> {
  private final ExecutorService pool = Executors.newCachedThreadPool();
  private final List<CheckedTable> tables = new ArrayList<>();

  /** By the first two cells of their row. */
  private final Map<String, Latencies> latencies = new LinkedHashMap<>();

  /** The microseconds by which {@code slowsync} delays each fsync. */
  private ByteBuffer fsyncDelay = ByteBuffer.allocate(Integer.BYTES);

  @Mixin private Turns turns = new Turns();

  @Option(names = "--endpoints", required = true, split = ",", hidden = true)
  private String[] endpoints = {};

  @Option(names = "--etcd", required = true, split = ",", hidden = true)
  private String[] etcd = {};

  @Option(names = "--workloads", split = ",", description = "The workloads to run.")
  private Set<Mix> mixes = EnumSet.allOf(Mix.class);

  @Option(names = "--threads", description = "The threads that share a client.")
  private int threads = 32;

  @Option(names = "--records", description = "The initial records of each workload.")
  private int records = 10_000;

  @Option(
      names = "--fsync-delays",
      split = ",",
      paramLabel = "MS",
      description = "The milliseconds to add to each fsync of both stores; a row for each.")
  private int[] delays = {0};

  @Option(names = "--slowsync-file", hidden = true)
  private @Nullable Path slowsyncFile;

  public static void main(String[] args) {
    System.exit(
        new CommandLine(new Ycsb()).setCaseInsensitiveEnumValuesAllowed(true).execute(args));
  }

  @Override
  public Integer call() throws Exception {
    Turns.checkAtLeast("--threads", threads, 1);
    Turns.checkAtLeast("--records", records, 10);
    for (int millis : delays) {
      Turns.checkAtLeast("--fsync-delays", millis, 0);
    }
    if (slowsyncFile != null) {
      try (var file =
          FileChannel.open(slowsyncFile, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
        fsyncDelay =
            file.map(FileChannel.MapMode.READ_WRITE, 0, Integer.BYTES)
                .order(ByteOrder.nativeOrder());
      }
    }
    Measurements.setProperties(new Properties());
    Store theirs = new EtcdStore(etcd);
    Store ours = new RatisKvStore(endpoints);
    for (Mix mix : mixes) {
      Workload ofEtcd = prepare(mix, theirs);
      Workload ofRatisKv = prepare(mix, ours);
      for (int millis : delays) {
        String row = millis == 0 ? mix.name() : mix + ", fsync +" + millis + " ms";
        turns.add(
            row,
            List.of(
                load(row + " | etcd", ofEtcd, millis),
                load(row + " | Ratis KV", ofRatisKv, millis)));
      }
    }
    turns.run(() -> latencies.values().forEach(Latencies::reset));
    checkIntegrityReport();
    int verified = tables.stream().mapToInt(CheckedTable::verify).sum();
    turns.print("Workload", List.of("etcd", "Ratis KV"));
    System.out.printf("%nLatency in ms: median / 99th percentile%n%n");
    System.out.printf("| Workload | Store | Read | Write |%n|---|---|---|---|%n");
    latencies.forEach((row, times) -> System.out.printf("| %s | %s |%n", row, times.cells()));
    System.out.printf("%nNo operation failed, and all %d records are intact.%n", verified);
    return 0;
  }

  private record Workload(CoreWorkload operations, Store table) {}

  /** Inserts the records of a workload. */
  private Workload prepare(Mix mix, Store store)
      throws WorkloadException, ExecutionException, InterruptedException {
    CheckedTable table = new CheckedTable(store, mix.name());
    tables.add(table);
    Binding binding = new Binding(table);
    CoreWorkload workload = mix.workload(records);
    AtomicInteger left = new AtomicInteger(records);
    Load.blocking(pool, threads, () -> workload.doInsert(binding, null))
        .run(() -> left.getAndDecrement() > 0);
    return new Workload(workload, table);
  }

  private Load load(String row, Workload workload, int delayMillis) {
    Latencies timed = new Latencies(workload.table());
    latencies.put(row, timed);
    Binding binding = new Binding(timed);
    Load load =
        Load.blocking(pool, threads, () -> workload.operations().doTransaction(binding, null));
    return continues -> {
      fsyncDelay.putInt(0, Math.multiplyExact(delayMillis, 1000));
      return load.run(continues);
    };
  }

  /** Throws if YCSB has read a field with the wrong content, which it only counts. */
  private static void checkIntegrityReport() throws IOException {
    ByteArrayOutputStream report = new ByteArrayOutputStream();
    try (TextMeasurementsExporter exporter = new TextMeasurementsExporter(report)) {
      Measurements.getMeasurements().exportMeasurements(exporter);
    }
    List<String> failures =
        report
            .toString(Charset.defaultCharset())
            .lines()
            .filter(line -> line.contains("Return=") && !line.contains("Return=OK,"))
            .toList();
    if (!failures.isEmpty()) {
      throw new IllegalStateException("YCSB has read wrong data: " + failures);
    }
  }
}
