package io.ratiskv.ycsb;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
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

  public static void main(String[] args) {
    System.exit(
        new CommandLine(new Ycsb()).setCaseInsensitiveEnumValuesAllowed(true).execute(args));
  }

  @Override
  public Integer call() throws Exception {
    Turns.checkAtLeast("--threads", threads, 1);
    Turns.checkAtLeast("--records", records, 10);
    Measurements.setProperties(new Properties());
    Store theirs = new EtcdStore(etcd);
    Store ours = new RatisKvStore(endpoints);
    for (Mix mix : mixes) {
      turns.add(mix.name(), List.of(prepare(mix, theirs), prepare(mix, ours)));
    }
    turns.run();
    checkIntegrityReport();
    int verified = tables.stream().mapToInt(CheckedTable::verify).sum();
    turns.print("Workload", List.of("etcd", "Ratis KV"));
    System.out.printf("%nNo operation failed, and all %d records are intact.%n", verified);
    return 0;
  }

  /** Inserts the records of a workload, and returns its load. */
  private Load prepare(Mix mix, Store store)
      throws WorkloadException, ExecutionException, InterruptedException {
    CheckedTable table = new CheckedTable(store, mix.name());
    tables.add(table);
    Binding binding = new Binding(table);
    CoreWorkload workload = mix.workload(records);
    AtomicInteger left = new AtomicInteger(records);
    Load.blocking(pool, threads, () -> workload.doInsert(binding, null))
        .run(() -> left.getAndDecrement() > 0);
    return Load.blocking(pool, threads, () -> workload.doTransaction(binding, null));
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
