package io.ratiskv.cli.continuous;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.continuous.ContinuousBackup.Task;
import io.ratiskv.internal.AdminConnection;
import io.ratiskv.protocol.v1.ReadLogRequest;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;

/**
 * Runs the real tasks of a continuous backup on one thread, by the clock of a simulated cluster.
 */
final class SimulatedBackup implements AutoCloseable {
  static final Duration KEEP = Duration.ofDays(3);
  static final List<String> SERVERS = List.of("n1", "n2");

  private static final Duration TICK = Duration.ofMillis(250);

  final SimulatedCluster cluster = new SimulatedCluster(Recording.EPOCH);
  final Path directory;
  final List<String> notes = new ArrayList<>();

  /** The servers that do not respond. */
  final Set<String> down = new HashSet<>();

  /** The retention of the next start. */
  Duration keep = KEEP;

  FullBackups.Download download = cluster::backUp;

  /** The last request that a server has received. */
  ReadLogRequest request = ReadLogRequest.getDefaultInstance();

  private final BackupLock lock;
  private final Map<Task, Long> dueNanos = new LinkedHashMap<>();
  private LogCopy copy;

  SimulatedBackup(Path directory) throws IOException, InterruptedException {
    this.directory = directory;
    this.lock = new BackupLock(directory);
    restart();
    run(2);
  }

  /** Kills the backup, and starts another. */
  void restart() throws IOException {
    dueNanos.clear();
    lock.acquire();
    Files.deleteIfExists(directory.resolve(BackupDirectory.PARTIAL + "full"));
    BackupDirectory start = BackupDirectory.list(directory);
    copy = new LogCopy(start, cluster, notes::add);
    DirectoryWatch watch = new DirectoryWatch(start, lock, copy, cluster, notes::add);
    var shared =
        new LogSource.Shared(this::connect, copy, new Turn(), cluster, SERVERS, notes::add);
    var options =
        new ContinuousBackup.Options(
            directory, SERVERS, null, keep, Duration.ofDays(1), Duration.ofMinutes(10), "");
    dueNanos.put(watch::step, 0L);
    for (String server : SERVERS) {
      LogSource source = new LogSource(server, shared);
      dueNanos.put(() -> poll(server, source), 0L);
    }
    dueNanos.put(
        new FullBackups(options, shared, watch, file -> download.to(file), (file, summary) -> {})
            ::step,
        0L);
  }

  private Duration poll(String server, LogSource source) throws InterruptedException {
    if (down.contains(server)) {
      source.close();
      return TICK;
    }
    for (int i = 0; i < 1000; i++) {
      Duration delay = source.poll();
      if (!delay.isZero()) {
        return delay;
      }
    }
    throw new AssertionError("the backup polls " + server + " without a pause");
  }

  private AdminConnection connect(String server) {
    return new AdminConnection() {
      @Override
      @SuppressWarnings("unchecked") // A source only reads the log.
      public <Q, R> R call(MethodDescriptor<Q, R> method, Q sent) {
        request = (ReadLogRequest) sent;
        return (R) cluster.read(server, request);
      }

      @Override
      public void close() {}
    };
  }

  void run(long seconds) throws InterruptedException {
    for (long i = Duration.ofSeconds(seconds).dividedBy(TICK); i > 0; i--) {
      cluster.advance(TICK);
      for (Map.Entry<Task, Long> task : dueNanos.entrySet()) {
        if (task.getValue() <= cluster.nanos()) {
          task.setValue(task.getKey().step().toNanos() + cluster.nanos());
        }
      }
    }
  }

  /** Writes and copies some entries on each of several days. */
  void runDays(int days) throws InterruptedException {
    for (int i = 0; i < 3 * days; i++) {
      cluster.advance(Duration.ofHours(8));
      cluster.write(6);
      run(2);
    }
  }

  long claimedIndex() {
    return copy.claimedIndex();
  }

  BackupDirectory files() throws IOException {
    return BackupDirectory.list(directory);
  }

  /** Returns the keys before a point, or at the end if that is null. */
  Map<String, String> restore(Point before) throws IOException {
    Map<String, String> keys = new TreeMap<>();
    var memory = new ReplayState.Storage(Long.MAX_VALUE, directory);
    try (BackupReplay replay = BackupReplay.before(files(), before, memory, note -> {});
        KeyWalk walk = replay.run().view().values().walk(KeyRange.ALL, false)) {
      while (walk.next()) {
        keys.put(
            new String(walk.key().array(), UTF_8), new String(walk.value().toByteArray(), UTF_8));
      }
    }
    return keys;
  }

  /** Asserts that the backup claims the cluster's state, and restores it. */
  void assertIsCurrent() throws IOException {
    assertThat(claimedIndex()).as("the claim after %s", notes).isEqualTo(cluster.index());
    assertThat(restore(null)).isEqualTo(cluster.last().keys());
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
