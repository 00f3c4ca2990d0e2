package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.it.Eventually;
import io.ratiskv.statemachine.core.MemoryShare;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ages three servers with default settings under a {@link QuietLoad}, on a file system in memory.
 * Their {@link Footprint} must level off, and they must then restart with the same data.
 *
 * <p>n1 has the memory engine and leads the first half. n2 has RocksDB and leads the second half.
 * n3 has the memory engine, and is down from the end of the first sixth until the last third.
 */
public final class QuietRun {
  private static final Logger LOG = LoggerFactory.getLogger(QuietRun.class);
  private static final Path MEMORY = Path.of("/dev/shm");
  private static final Pattern SEGMENT =
      Pattern.compile("log_(?:inprogress_)?([0-9]+)(?:-[0-9]+)?");

  /** The heap of a server without a log, with a full watch history. */
  private static final long SERVER_BYTES = 16 << 20;

  private static final long SAMPLE_ENTRIES = 30_000;

  /** From this many entries on, the optimizing compiler saves more time than it takes. */
  private static final long LONG_RUN = 100_000;

  private final KvProcesses servers;
  private final long entries;

  /** The most that each server has used in the current third, by id. */
  private final Map<String, Footprint> peaks = new TreeMap<>();

  private long index;
  private long thirdStartNanos;

  private QuietRun(KvProcesses servers, long entries) {
    this.servers = servers;
    this.entries = entries;
  }

  /** Runs until the log has had this many entries, and logs the figures of each third. */
  public static void run(long entries, int heapMebibytes) throws Exception {
    assumeTrue(Files.isWritable(MEMORY), "needs Linux");
    String flags =
        "-Xmx%sm -XX:TieredStopAtLevel=%s".formatted(heapMebibytes, entries < LONG_RUN ? 1 : 4);
    // Unlike the other variables for JVM flags, this one overrides the command line.
    Map<String, String> environment = Map.of("_JAVA_OPTIONS", flags);
    Path folder = Files.createTempDirectory(MEMORY, "kv-quiet-");
    try (KvProcesses servers =
        new KvProcesses(folder, (id, data) -> Placement.plain(data).with(environment))) {
      try {
        new QuietRun(servers, entries).age((long) heapMebibytes << 20);
      } catch (RuntimeException | AssertionError e) {
        servers.all().forEach(server -> LOG.warn("{}: {}", server, server.lastOutput()));
        throw e;
      }
    } catch (RuntimeException | AssertionError e) {
      Path kept = Files.createDirectories(Path.of("target", "chaos")).resolve(folder.getFileName());
      KvProcesses.copy(folder, kept);
      LOG.warn("data and output in {}", kept.toAbsolutePath());
      throw e;
    } finally {
      KvProcesses.delete(folder);
    }
  }

  private void age(long heapBytes) throws Exception {
    startAll();
    QuietLoad load;
    try (KvClient kv = servers.client().build()) {
      load = new QuietLoad(kv);
      elect("n1");
      thirdStartNanos = System.nanoTime();
      runSixth(1, load);
      servers.get("n3").kill();
      runSixth(2, load);
      Footprint first = endThird();
      runSixth(3, load);
      elect("n2");
      runSixth(4, load);
      Footprint earlier = first.max(endThird());
      start(servers.get("n3"));
      servers.awaitAllUp();
      runSixth(5, load);
      runSixth(6, load);
      assertLevel(earlier, endThird(), heapBytes);
    }
    servers.awaitEqualDigests();
    servers.all().forEach(ServerProcess::kill);
    for (ServerProcess server : servers.all()) {
      assertCompacted(server);
    }
    startAll();
    try (KvClient kv = servers.client().build()) {
      load.verify(kv);
    }
    servers.awaitEqualDigests();
    assertThat(servers.unexpectedEnds()).isEmpty();
  }

  /** A short run without any compaction would stay within the margins of {@link #assertLevel}. */
  private void assertCompacted(ServerProcess server) throws IOException {
    try (Stream<Path> files = Files.walk(server.data())) {
      long start =
          files
              .map(file -> SEGMENT.matcher(file.getFileName().toString()))
              .filter(Matcher::matches)
              .mapToLong(name -> Long.parseLong(name.group(1)))
              .min()
              .orElseThrow();
      LOG.warn("the log of {} has the entries from {} to {}", server.id(), start, index);
      assertThat(start)
          .as("the first index in the log of %s", server.id())
          .isGreaterThan(entries / 6);
    }
  }

  /** The margins allow for samples at different points between two snapshots. */
  private static void assertLevel(Footprint earlier, Footprint last, long heapBytes) {
    assertThat(earlier.max(last).heapBytes())
        .as("live heap")
        .isLessThan(SERVER_BYTES + MemoryShare.LOG.of(heapBytes));
    assertThat(last.heapBytes()).as("live heap").isLessThan(earlier.heapBytes() + (4 << 20));
    assertThat(last.descriptors()).as("descriptors").isLessThan(earlier.descriptors() + 20);
    assertThat(last.threads()).as("threads").isLessThan(earlier.threads() + 20);
    assertThat(last.diskBytes()).as("disk").isLessThan(earlier.diskBytes() + (2 << 20));
  }

  private void runSixth(int sixth, QuietLoad load) throws Exception {
    long end = entries * sixth / 6;
    while (index < end) {
      long sample = Math.min(end, index + SAMPLE_ENTRIES);
      while (index < sample) {
        load.runRound();
        servers.get("n1").status().ifPresent(status -> index = status.raft().appliedIndex());
        assertThat(servers.unexpectedEnds()).isEmpty();
      }
      for (ServerProcess server : servers.all()) {
        if (server.isRunning()) {
          peaks.merge(server.id(), Footprint.of(server), Footprint::max);
        }
      }
    }
  }

  /** Logs the figures of a third, and returns the most that any server has used in it. */
  private Footprint endThird() {
    long now = System.nanoTime();
    long rate = Math.round(entries / 3.0 * 1e9 / (now - thirdStartNanos));
    peaks.forEach(
        (id, peak) -> LOG.warn("up to entry {} ({}/s), peak of {}: {}", index, rate, id, peak));
    Footprint most = peaks.values().stream().reduce(Footprint.NONE, Footprint::max);
    peaks.clear();
    thirdStartNanos = now;
    return most;
  }

  private void elect(String id) {
    try (KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT)) {
      Eventually.until(
          id + " leads",
          () -> {
            try {
              admin.transferLeadership(servers.leader().endpoint(), id);
            } catch (KvException e) {
              LOG.info("repeating the transfer to {}", id, e);
            }
            return servers.get(id).leads();
          });
    }
  }

  private void startAll() throws IOException {
    for (ServerProcess server : servers.all()) {
      start(server);
    }
    servers.awaitAllUp();
  }

  private void start(ServerProcess server) throws IOException {
    List<String> command = new ArrayList<>(servers.defaultCommand(server, server.data()));
    command.addAll(List.of("--engine", server.id().equals("n2") ? "rocksdb" : "memory"));
    servers.run(server, command);
  }
}
