package io.ratiskv.cli.continuous;

import io.ratiskv.cli.connection.EndpointFailures;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.DurationWords;
import io.ratiskv.cli.continuous.LogSource.State;
import io.ratiskv.cli.continuous.LogSource.Status;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Tls;
import io.ratiskv.internal.OperatorCalls;
import io.ratiskv.statemachine.core.SnapshotSummary;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a continuous backup: one thread for each server copies the log ({@link LogSource}), one
 * takes {@link FullBackups}, and one runs the {@link DirectoryWatch}. The calling thread follows
 * the membership. The process may be killed at any instant.
 */
public final class ContinuousBackup {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

  /** Long enough for the largest reply on a slow link. Other servers do not wait for it. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

  /** Below the ten seconds after which Docker kills a process. */
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(8);

  /**
   * The settings of a backup.
   *
   * @param keep how far back every point stays restorable
   * @param maxAge the age of the newest full backup at which the next is due
   * @param timeout how long a full backup may make no progress
   * @param cluster the name that the cluster must have; empty for any
   */
  public record Options(
      Path directory,
      List<String> endpoints,
      @Nullable Tls tls,
      Duration keep,
      Duration maxAge,
      Duration timeout,
      String cluster) {}

  /** The work of one thread. */
  interface Task {
    /** Does what is due, and returns the time until the next call. */
    Duration step() throws InterruptedException;
  }

  private record Running(LogSource source, Thread thread) {}

  private final Options options;
  private final Consumer<String> notes;
  private final BiConsumer<Path, SnapshotSummary> onFullBackup;
  private final Map<String, Running> sources = new ConcurrentHashMap<>();
  private final BlockingQueue<Throwable> failure = new ArrayBlockingQueue<>(1);
  private final List<Thread> threads = new ArrayList<>();
  private final EndpointFailures failures;
  private final BackupClock clock = BackupClock.SYSTEM;
  private final CountDownLatch ended = new CountDownLatch(1);
  private boolean hasBeenServed;

  /** Null until {@link #stop} is called. */
  private volatile @Nullable CatchUp catchUp;

  /** The last restorable entry once the backup has caught up for a stop; otherwise -1. */
  private volatile long finalIndex = -1;

  /** Creates a backup. Any of its threads may call the two listeners. */
  public ContinuousBackup(
      Options options, Consumer<String> notes, BiConsumer<Path, SnapshotSummary> onFullBackup) {
    this.options = options;
    this.notes = notes;
    this.onFullBackup = onFullBackup;
    this.failures = new EndpointFailures(options.tls() != null);
  }

  /**
   * Runs until the thread is interrupted, or until it has caught up after {@link #stop}. It
   * outlasts outages of the cluster and a full disk.
   *
   * @throws CommandException if the directory is in use or belongs to another cluster or history,
   *     if its lock file disappears, or if the servers reject the backup from the start
   * @throws IOException if the directory cannot be opened
   */
  public void run() throws IOException, InterruptedException {
    Path directory = options.directory();
    try (BackupLock lock = new BackupLock(directory);
        KvAdmin admin =
            KvAdmin.withTimeout(READ_TIMEOUT, options.tls()).forCluster(options.cluster(), 0)) {
      lock.acquire();
      deleteLeftovers();
      notes.accept(
          "keeping every point of the last %s; older files in %s are deleted"
              .formatted(DurationWords.of(options.keep()), directory));
      Consumer<String> warnings = line -> notes.accept("warning: " + line);
      BackupDirectory start = BackupDirectory.list(directory);
      LogCopy copy = new LogCopy(start, clock, warnings);
      LogSource.Shared shared =
          new LogSource.Shared(
              endpoint -> OperatorCalls.get().connect(admin, endpoint),
              copy,
              new Turn(),
              clock,
              sources.keySet(),
              notes);
      supervise(shared, new DirectoryWatch(start, lock, copy, clock, warnings));
    } finally {
      ended.countDown();
    }
  }

  /**
   * Lets the backup copy what the servers have applied by now, and reports the result. Blocks for
   * at most eight seconds, after which the process may exit. Thread-safe.
   */
  public void stop() {
    catchUp = new CatchUp(clock.nanos());
    try {
      var _ = ended.await(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    notes.accept(
        finalIndex >= 0
            ? "the continuous backup has caught up with the servers that respond, and stops at entry "
                + finalIndex
            : "warning: the continuous backup stops, and may lack the last writes; 'kv offline inspect' shows where it ends");
  }

  private void deleteLeftovers() throws IOException {
    try (DirectoryStream<Path> leftovers =
        Files.newDirectoryStream(options.directory(), BackupDirectory.PARTIAL + "*")) {
      for (Path leftover : leftovers) {
        Files.delete(leftover);
      }
    }
  }

  private void supervise(LogSource.Shared shared, DirectoryWatch watch)
      throws InterruptedException {
    try {
      FullBackups full =
          new FullBackups(
              options,
              shared,
              watch,
              new LeaderDownload(options, this::serving, notes),
              onFullBackup);
      start("kv-directory", watch::step, () -> {});
      start("kv-full-backups", full::step, full::discard);
      Throwable failed = null;
      while (failed == null) {
        // Taken first, so that it names no member that is not being asked.
        Map<String, Status> statuses = new HashMap<>();
        sources.forEach((endpoint, running) -> statuses.put(endpoint, running.source().status()));
        followMembers(shared);
        checkServed(shared.copy());
        if (statuses.keySet().equals(sources.keySet()) && mayStop(statuses, shared.copy(), watch)) {
          return;
        }
        failed = failure.poll(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      }
      throw failed instanceof RuntimeException known ? known : new IllegalStateException(failed);
    } finally {
      threads.forEach(Thread::interrupt);
      for (Thread thread : threads) {
        thread.join();
      }
    }
  }

  private boolean mayStop(Map<String, Status> statuses, LogCopy copy, DirectoryWatch watch) {
    CatchUp stopping = catchUp;
    OptionalLong target = stopping == null ? OptionalLong.empty() : stopping.target(statuses);
    if (target.isEmpty() || copy.claimedIndex() < target.getAsLong()) {
      return false;
    }
    if (target.getAsLong() < 0) {
      return true;
    }
    watch.check();
    long claimed = copy.claimedIndex();
    finalIndex = claimed >= target.getAsLong() && copy.confirmations().isConfirmed() ? claimed : -1;
    return finalIndex >= 0;
  }

  private Thread start(String name, Task task, Runnable cleanUp) {
    Thread thread =
        new Thread(
            () -> {
              try {
                while (true) {
                  Thread.sleep(task.step().toMillis());
                }
              } catch (InterruptedException e) {
                // The backup or this source was stopped.
              } catch (RuntimeException | Error e) {
                failure.offer(e);
              } finally {
                cleanUp.run();
              }
            },
            name);
    thread.setDaemon(true);
    threads.removeIf(earlier -> !earlier.isAlive());
    threads.add(thread);
    thread.start();
    return thread;
  }

  /** Polls the configured endpoints, and the members that ready servers name. */
  private void followMembers(LogSource.Shared shared) {
    Set<String> wanted = new HashSet<>();
    sources.values().forEach(each -> wanted.addAll(each.source().status().members()));
    if (wanted.isEmpty()) {
      wanted.addAll(sources.keySet());
    }
    wanted.addAll(options.endpoints());
    wanted.remove("");
    sources.forEach((endpoint, running) -> {
      if (!wanted.contains(endpoint)) {
        running.thread().interrupt();
      }
    });
    sources.keySet().retainAll(wanted);
    for (String endpoint : wanted) {
      if (!sources.containsKey(endpoint)) {
        LogSource source = new LogSource(endpoint, shared);
        sources.put(
            endpoint,
            new Running(source, start("kv-log-" + endpoint, source::poll, source::close)));
      }
    }
  }

  private List<String> serving() {
    return sources.entrySet().stream()
        .filter(each -> each.getValue().source().status().state() == State.SERVING)
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * Ends the backup if no server serves it and waiting cannot help. Once one has served it, a
   * rejection is temporary, as during an upgrade or a change of certificates.
   */
  private void checkServed(LogCopy copy) {
    List<Status> all = sources.values().stream().map(each -> each.source().status()).toList();
    if (all.stream().anyMatch(each -> each.state() == State.SERVING)) {
      if (!hasBeenServed) {
        notes.accept("copying the log to " + options.directory() + " at entry " + copy.nextIndex());
      }
      hasBeenServed = true;
    } else if (all.stream().noneMatch(each -> each.state() == State.NOT_ASKED)) {
      for (Status each : all) {
        if (each.state() == State.OTHER_CLUSTER
            || (each.state() == State.REJECTED && !hasBeenServed)) {
          throw LogSource.failure(each);
        }
      }
      if (!hasBeenServed) {
        checkCredentials();
      }
    }
  }

  private void checkCredentials() {
    sources.forEach((endpoint, running) -> {
      KvException last = running.source().status().failure();
      if (last != null) {
        failures.failed(endpoint, last);
      }
    });
    failures.checkCredentials();
  }
}
