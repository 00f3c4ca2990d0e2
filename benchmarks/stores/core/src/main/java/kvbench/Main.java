package kvbench;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Runs one round against one target: {@code cells} for the workloads, {@code heavy} for footprint,
 * recovery and failover.
 */
public final class Main {

  private static final Map<String, String> TARGETS =
      Map.of(
          "etcd", "kvbench.etcd.EtcdCluster",
          "etcd-serializable", "kvbench.etcd.EtcdCluster",
          "zookeeper", "kvbench.zookeeper.ZooKeeperCluster",
          "jgroups", "kvbench.jgroups.JGroupsCluster",
          "ratis", "kvbench.ratis.RatisCluster",
          "ours", "kvbench.CommandCluster");

  private final Map<String, String> options;
  private final Cluster cluster;
  private final Servers servers;
  private final Path out;
  private final String target;
  private final int round;
  private final List<Target> clients = new ArrayList<>();

  private Main(Map<String, String> options) throws Exception {
    this.options = options;
    this.target = options.get("target");
    this.round = number("round", 1);
    this.out = Path.of(options.getOrDefault("out", "results.jsonl"));
    String name = options.getOrDefault("cluster-class", TARGETS.get(target));
    if (name == null) {
      throw new IllegalArgumentException("no such target: " + target);
    }
    Path dir = Path.of(options.get("data")).toAbsolutePath().resolve(target);
    deleteTree(dir);
    Files.createDirectories(dir);
    cluster = Class.forName(name).asSubclass(Cluster.class).getDeclaredConstructor().newInstance();
    cluster.init(dir, number("base-port", 23790), options);
    servers = new Servers(cluster, Path.of(options.get("data")).resolve("pids"));
  }

  public static void main(String[] args) throws Exception {
    Map<String, String> options = new LinkedHashMap<>();
    for (int i = 1; i < args.length; i++) {
      options.put(args[i].replaceFirst("^--", ""), args[++i]);
    }
    if (args[0].equals("report")) {
      Report.print(Path.of(options.get("in")), options.get("base"));
      return;
    }
    Main main = new Main(options);
    int exit = 0;
    try {
      if (args[0].equals("heavy")) {
        main.heavy();
      } else {
        main.cells();
      }
    } catch (Exception e) {
      e.printStackTrace();
      exit = 1;
      if (options.containsKey("turn-file")) {
        // The other drivers then fail too, instead of waiting for this one.
        Files.deleteIfExists(Path.of(options.get("turn-file")));
      }
    } finally {
      main.servers.close();
    }
    System.exit(exit);
  }

  // ---- workloads

  private void cells() throws Exception {
    awaitTurn();
    boot(true);
    int keys = number("keys", 10_000);
    int valueSize = number("value", 128);
    if (loadKeys(keys, valueSize, 256, number("load-limit", 300)) < keys) {
      throw new IOException("not all keys were loaded; raise --load-limit");
    }
    String[] cells = options.getOrDefault("cells", "put:64,get:64").split(",");
    // A new load makes the JIT compilers start again, so each takes part in this warm-up.
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(number("warm-all-" + target, 0));
    for (int i = 0; System.nanoTime() < end; i++) {
      Cell cell = prepare(cells[i % cells.length], keys, valueSize);
      try (Load load = new Load(used(cell), cell.workload(), cell.concurrency())) {
        load.start();
        Thread.sleep(3000);
        load.stop(15_000);
      }
    }
    endTurn();
    int warm = number("first-warm", 8);
    for (String name : cells) {
      for (int turn = 0; turn < number("turns", 1); turn++) {
        awaitTurn();
        cell(prepare(name, keys, valueSize), warm, valueSize);
        endTurn();
        warm = number("warm", 5);
      }
    }
    // Stopping the servers would disturb the others' last turns.
    awaitTurn();
    endTurn();
    closeClients();
  }

  private record Cell(Workload workload, int concurrency, int clientCount) {}

  private Cell prepare(String name, int keys, int valueSize) throws Exception {
    String[] parts = name.split(":");
    Workload.Mix mix = Workload.Mix.valueOf(parts[0].toUpperCase(Locale.ROOT));
    int clientCount = parts.length > 2 ? Integer.parseInt(parts[2]) : number("clients", 3);
    while (clients.size() < clientCount) {
      Target client = cluster.open(clients.size(), true);
      clients.add(client);
      // Connects now, so that the cell does not measure a burst of new connections.
      client.put(Workload.key("key-", 0), new byte[valueSize]).get(30, TimeUnit.SECONDS);
    }
    Workload workload =
        new Workload(
            mix,
            keys,
            valueSize,
            number("append", 32),
            options.getOrDefault("dist", "uniform").equals("zipfian"));
    return new Cell(workload, Integer.parseInt(parts[1]), clientCount);
  }

  private List<Target> used(Cell cell) {
    return clients.subList(0, Math.min(cell.clientCount(), cell.concurrency()));
  }

  /** Waits for the other drivers, if there are any. Their file has one byte per finished turn. */
  private void awaitTurn() throws IOException, InterruptedException {
    String file = options.get("turn-file");
    int drivers = number("drivers", 1);
    while (file != null && Files.size(Path.of(file)) % drivers != number("driver", 0)) {
      Thread.sleep(100);
    }
  }

  private void endTurn() throws IOException {
    if (options.containsKey("turn-file")) {
      Files.write(Path.of(options.get("turn-file")), new byte[1], StandardOpenOption.APPEND);
    }
  }

  private void cell(Cell cell, int warm, int valueSize) throws Exception {
    int measure = number("measure", 10);
    Workload workload = cell.workload();
    int concurrency = cell.concurrency();
    List<Target> used = used(cell);
    try (Load load = new Load(used, workload, concurrency)) {
      load.start();
      Thread.sleep(warm * 1000L);
      long from = System.nanoTime();
      long until = from + TimeUnit.SECONDS.toNanos(measure);
      load.measureBetween(from, until);
      double serverCpu = servers.cpuSeconds();
      double clientCpu = clientCpu();
      Thread.sleep(measure * 1000L);
      serverCpu = servers.cpuSeconds() - serverCpu;
      clientCpu = clientCpu() - clientCpu;
      double rss = servers.rssMiB();
      boolean clean = load.stop(15_000);
      Histogram reads = load.reads();
      Histogram writes = load.writes();
      Histogram all = reads.copy();
      all.add(writes);
      String mix = workload.mix.name().toLowerCase(Locale.ROOT);
      double rate = all.getTotalCount() / (double) measure;
      new Json()
          .with("type", "cell")
          .with("target", target)
          .with("round", round)
          .with("mix", mix)
          .with("c", concurrency)
          .with("clients", used.size())
          .with("value", valueSize)
          .with("keys", number("keys", 10_000))
          .with("dist", options.getOrDefault("dist", "uniform"))
          .with("secs", measure)
          .with("ops", all.getTotalCount())
          .with("rate", rate)
          .with("p50us", micros(all, 50))
          .with("p99us", micros(all, 99))
          .with("p999us", micros(all, 99.9))
          .with("maxus", all.getMaxValue() / 1000.0)
          .with("read99us", micros(reads, 99))
          .with("write99us", micros(writes, 99))
          .with("errors", load.errors())
          .with("stuck", clean ? 0 : load.unanswered())
          .with("srvcpu", serverCpu)
          .with("clicpu", clientCpu)
          .with("rss", rss)
          .with("settings", cluster.settings())
          .with("at", Instant.now())
          .appendTo(out);
      System.out.printf(
          Locale.ROOT,
          "%-16s r%d %-6s C=%-4d %9.0f/s p50 %8.0f us p99 %8.0f us "
              + "p99.9 %8.0f us errors %d stuck %d cpu server %.1f client %.1f of %ds, rss %.0f MiB%n",
          target,
          round,
          mix,
          concurrency,
          rate,
          micros(all, 50),
          micros(all, 99),
          micros(all, 99.9),
          load.errors(),
          clean ? 0 : load.unanswered(),
          serverCpu,
          clientCpu,
          measure,
          rss);
      if (load.lastError() != null) {
        System.out.println("  last error: " + load.lastError());
      }
      if (!clean) {
        closeClients();
        openClients(true);
      }
    }
  }

  private static double micros(Histogram h, double percentile) {
    return h.getTotalCount() == 0 ? 0 : h.getValueAtPercentile(percentile) / 1000.0;
  }

  // ---- footprint, recovery, failover

  private void heavy() throws Exception {
    boot(false);
    int keys = number("keys", 1_000_000);
    int valueSize = number("value", 128);
    Thread.sleep(3000);
    double empty = servers.rssMiB();
    long begin = System.nanoTime();
    long loaded = loadKeys(keys, valueSize, 256, number("load-limit", 300));
    double seconds = (System.nanoTime() - begin) / 1e9;
    Thread.sleep(5000);
    double rss = servers.rssMiB();
    double pss = servers.pssMiB();
    double disk = servers.diskMiB();
    double collected = 0;
    if (cluster.jvm()) {
      servers.collect();
      Thread.sleep(2000);
      collected = servers.rssMiB();
    }
    new Json()
        .with("type", "memory")
        .with("target", target)
        .with("round", round)
        .with("keys", loaded)
        .with("value", valueSize)
        .with("loadsecs", seconds)
        .with("rssempty", empty)
        .with("rss", rss)
        .with("pss", pss)
        .with("rssgc", collected)
        .with("disk", disk)
        .with("at", Instant.now())
        .appendTo(out);
    System.out.printf(
        Locale.ROOT,
        "%s loaded %d keys in %.1f s; rss %.0f -> %.0f MiB (pss %.0f, after GC %.0f), "
            + "disk %.0f MiB%n",
        target,
        loaded,
        seconds,
        empty,
        rss,
        pss,
        collected,
        disk);
    for (int i = 0; i < number("recoveries", 2); i++) {
      recovery(i, (int) loaded);
    }
    if (cluster.size() > 1) {
      for (int i = 0; i < number("failovers", 5); i++) {
        failover(i);
      }
    }
    closeClients();
  }

  /** Kills all servers, and measures the time from their restart to the first linearizable read. */
  private void recovery(int run, int keys) throws Exception {
    closeClients();
    for (int i = 0; i < cluster.size(); i++) {
      servers.kill(i);
    }
    Thread.sleep(500);
    long begin = System.nanoTime();
    servers.startAll();
    servers.awaitPorts(120_000);
    double listening = (System.nanoTime() - begin) / 1e9;
    double seconds = -1;
    byte[] value = null;
    Throwable last = null;
    while (seconds < 0 && System.nanoTime() - begin < TimeUnit.SECONDS.toNanos(180)) {
      try (Target client = cluster.open(0, false)) {
        // A client opened before the election may back off for long, so replace it every second.
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
        while (seconds < 0 && System.nanoTime() < end) {
          try {
            byte[] key = Workload.key("key-", ThreadLocalRandom.current().nextInt(keys));
            value = client.get(key).get(1, TimeUnit.SECONDS);
            seconds = (System.nanoTime() - begin) / 1e9;
          } catch (Exception e) {
            last = e;
            Thread.sleep(10);
          }
        }
      } catch (Exception e) {
        last = e;
        Thread.sleep(20);
      }
    }
    new Json()
        .with("type", "recovery")
        .with("target", target)
        .with("round", round)
        .with("run", run)
        .with("keys", keys)
        .with("listening", listening)
        .with("secs", seconds)
        .with("found", value == null ? 0 : 1)
        .with("at", Instant.now())
        .appendTo(out);
    System.out.printf(
        Locale.ROOT,
        "%s recovery %d: ports %.2f s, first linearizable read %.2f s, value %s%s%n",
        target,
        run,
        listening,
        seconds,
        value == null ? "ABSENT" : "found",
        seconds < 0 ? " last error " + last : "");
    openClients(false);
    Thread.sleep(2000);
  }

  /**
   * Kills the leader under load, and measures the time until a write started after the kill
   * succeeds.
   */
  private void failover(int run) throws Exception {
    int leader = awaitLeader(30_000);
    AtomicLong death = new AtomicLong(Long.MAX_VALUE);
    AtomicLong recovered = new AtomicLong();
    AtomicInteger failed = new AtomicInteger();
    Workload workload = new Workload(Workload.Mix.PUT, 10_000, number("value", 128), 32, false);
    Semaphore probes = new Semaphore(500);
    SplittableRandom random = new SplittableRandom();
    try (Load load = new Load(clients, workload, 16)) {
      load.onWrite(
          (start, end) -> {
            if (start > death.get()) {
              recovered.compareAndSet(0, end);
            }
          });
      load.start();
      Thread.sleep(3000);
      servers.kill(leader);
      long killed = System.nanoTime();
      death.set(killed);
      int n = 0;
      while (recovered.get() == 0 && System.nanoTime() - killed < TimeUnit.SECONDS.toNanos(60)) {
        if (probes.tryAcquire()) {
          long start = System.nanoTime();
          CompletableFuture<?> f;
          try {
            f = workload.issue(clients.get(n++ % clients.size()), random, false);
          } catch (RuntimeException e) {
            f = CompletableFuture.failedFuture(e);
          }
          f.whenComplete(
              (r, e) -> {
                probes.release();
                if (e != null) {
                  failed.incrementAndGet();
                } else if (start > killed) {
                  recovered.compareAndSet(0, System.nanoTime());
                }
              });
        }
        Thread.sleep(10);
      }
      double millis = recovered.get() == 0 ? -1 : (recovered.get() - killed) / 1e6;
      int next = awaitLeader(30_000);
      new Json()
          .with("type", "failover")
          .with("target", target)
          .with("round", round)
          .with("run", run)
          .with("killed", leader)
          .with("next", next)
          .with("millis", millis)
          .with("failedprobes", failed.get())
          .with("at", Instant.now())
          .appendTo(out);
      System.out.printf(
          Locale.ROOT,
          "%s failover %d: leader %d -> %d, %.0f ms, %d probes failed%n",
          target,
          run,
          leader,
          next,
          millis,
          failed.get());
      servers.start(leader);
      servers.awaitPorts(60_000);
      Thread.sleep(number("settle", 8) * 1000L);
      load.stop(15_000);
    }
  }

  private int awaitLeader(long limitMillis) throws Exception {
    long end = System.currentTimeMillis() + limitMillis;
    while (System.currentTimeMillis() < end) {
      try {
        int leader = cluster.leader();
        if (leader >= 0) {
          return leader;
        }
      } catch (Exception e) {
        // Retry below.
      }
      Thread.sleep(50);
    }
    throw new IOException("no leader");
  }

  // ---- shared

  /**
   * Measures a 4 KiB append with fdatasync, because rounds with different disk latencies are not
   * comparable.
   */
  private void probeDisk() throws IOException {
    Path file = cluster.dir.resolve("probe");
    Histogram h = new Histogram(TimeUnit.SECONDS.toNanos(10), 3);
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      for (int i = 0; i < 400; i++) {
        long start = System.nanoTime();
        channel.write(ByteBuffer.allocate(4096));
        channel.force(false);
        if (i >= 100) {
          h.recordValue(System.nanoTime() - start);
        }
      }
    }
    Files.delete(file);
    new Json()
        .with("type", "disk")
        .with("target", target)
        .with("round", round)
        .with("sync50us", micros(h, 50))
        .with("sync99us", micros(h, 99))
        .with("at", Instant.now())
        .appendTo(out);
    System.out.printf(
        Locale.ROOT,
        "%s r%d: 4 KiB + fdatasync p50 %.0f us, p99 %.0f us%n",
        target,
        round,
        micros(h, 50),
        micros(h, 99));
  }

  private void boot(boolean pinned) throws Exception {
    probeDisk();
    servers.startAll();
    servers.awaitPorts(60_000);
    awaitLeader(60_000);
    openClients(pinned);
    byte[] key = Workload.key("key-", 0);
    long end = System.currentTimeMillis() + 30_000;
    while (true) {
      try {
        clients.get(0).load(key, new byte[] {1}).get(5, TimeUnit.SECONDS);
        return;
      } catch (Exception e) {
        if (System.currentTimeMillis() > end) {
          throw e;
        }
        Thread.sleep(200);
      }
    }
  }

  private void openClients(boolean pinned) throws Exception {
    for (int i = 0; i < number("clients", 3); i++) {
      clients.add(cluster.open(i, pinned));
    }
  }

  private void closeClients() {
    for (Target c : clients) {
      c.close();
    }
    clients.clear();
  }

  /**
   * Writes each key once, with bounded concurrency and retries. Returns the number of keys written.
   */
  private long loadKeys(int keys, int valueSize, int outstanding, int limitSeconds)
      throws Exception {
    byte[][] values = Workload.randomValues(valueSize);
    Semaphore free = new Semaphore(outstanding);
    AtomicLong written = new AtomicLong();
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(limitSeconds);
    for (int i = 0; i < keys && System.nanoTime() < end; i++) {
      free.acquire();
      loadOne(i, values[i & 255], free, written, end);
    }
    if (!free.tryAcquire(outstanding, 30, TimeUnit.SECONDS)) {
      throw new IOException("loading did not end: " + written.get() + " of " + keys);
    }
    if (written.get() < keys) {
      System.out.println(
          "only " + written.get() + " of " + keys + " keys were loaded in " + limitSeconds + " s");
    }
    return written.get();
  }

  private void loadOne(int i, byte[] value, Semaphore free, AtomicLong written, long end) {
    CompletableFuture<?> f;
    try {
      f = clients.get(i % clients.size()).load(Workload.key("key-", i), value);
    } catch (RuntimeException e) {
      f = CompletableFuture.failedFuture(e);
    }
    f.whenComplete(
        (r, e) -> {
          if (e != null && System.nanoTime() < end) {
            CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS)
                .execute(() -> loadOne(i, value, free, written, end));
            return;
          }
          if (e == null) {
            written.incrementAndGet();
          }
          free.release();
        });
  }

  private int number(String name, int fallback) {
    return Integer.parseInt(options.getOrDefault(name, Integer.toString(fallback)));
  }

  private static double clientCpu() {
    var os =
        (com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    return os.getProcessCpuTime() / 1e9;
  }

  private static void deleteTree(Path dir) throws IOException {
    if (Files.exists(dir)) {
      try (Stream<Path> all = Files.walk(dir)) {
        for (Path p : all.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(p);
        }
      }
    }
  }
}
