package io.ratiskv.cli.continuous;

import io.ratiskv.cli.connection.EndpointFailures;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.continuous.LogSource.State;
import io.ratiskv.cli.continuous.LogSource.Status;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Tls;
import io.ratiskv.statemachine.DurableFiles;
import io.ratiskv.statemachine.core.SnapshotSummary;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a continuous backup: one thread for each server copies the log ({@link LogSource}), and
 * another takes {@link FullBackups}. The calling thread follows the membership. The process may be
 * killed at any instant.
 */
public final class ContinuousBackup {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

  /** Long enough for the largest reply on a slow link. Other servers do not wait for it. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

  /**
   * The settings of a backup.
   *
   * @param keep how far back every point stays restorable
   * @param maxAge the age of the newest full backup at which the next is due
   * @param timeout how long a full backup may make no progress
   */
  public record Options(
      Path directory,
      List<String> endpoints,
      @Nullable Tls tls,
      Duration keep,
      Duration maxAge,
      Duration timeout) {}

  private interface Task {
    void run() throws IOException, InterruptedException;
  }

  private record Running(LogSource source, Thread thread) {}

  private final Options options;
  private final Consumer<String> notes;
  private final BiConsumer<Path, SnapshotSummary> onFullBackup;
  private final Map<String, Running> sources = new ConcurrentHashMap<>();
  private final BlockingQueue<Throwable> failure = new ArrayBlockingQueue<>(1);
  private final List<Thread> threads = new ArrayList<>();
  private final EndpointFailures failures;
  private boolean hasBeenServed;

  /** Creates a backup. Any of its threads may call the two listeners. */
  public ContinuousBackup(
      Options options, Consumer<String> notes, BiConsumer<Path, SnapshotSummary> onFullBackup) {
    this.options = options;
    this.notes = notes;
    this.onFullBackup = onFullBackup;
    this.failures = new EndpointFailures(options.tls() != null);
  }

  /**
   * Runs until the thread is interrupted. It outlasts outages of the cluster and a full disk.
   *
   * @throws CommandException if the directory is in use or belongs to another cluster, or if the
   *     servers reject the backup from the start
   * @throws IOException if the directory cannot be opened
   */
  public void run() throws IOException, InterruptedException {
    Path directory = options.directory();
    DurableFiles.createDirectory(directory.toAbsolutePath());
    try (FileChannel lock =
        DurableFiles.open(
            directory.resolve(BackupDirectory.LOCK),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE)) {
      lock(lock);
      try (DirectoryStream<Path> leftovers =
          Files.newDirectoryStream(directory, BackupDirectory.PARTIAL + "*")) {
        for (Path leftover : leftovers) {
          Files.delete(leftover);
        }
      }
      try (KvAdmin admin = KvAdmin.withTimeout(READ_TIMEOUT, options.tls());
          LogCopy copy =
              new LogCopy(
                  BackupDirectory.list(directory), line -> notes.accept("warning: " + line))) {
        supervise(new LogSource.Shared(admin, copy, new Turn(), sources.keySet(), notes));
      }
    }
  }

  private void lock(FileChannel file) throws IOException {
    try {
      if (file.tryLock() != null) {
        return;
      }
    } catch (OverlappingFileLockException e) {
      // This process has the lock.
    }
    throw new CommandException(
        ExitCode.DATA_UNUSABLE,
        options.directory()
            + " is in use by another continuous backup: stop it, or choose another directory");
  }

  private void supervise(LogSource.Shared shared) throws IOException, InterruptedException {
    try {
      FullBackups full =
          new FullBackups(options, notes, onFullBackup, shared.copy(), this::serving);
      start("kv-full-backups", full::run);
      Throwable failed = null;
      while (failed == null) {
        followMembers(shared);
        checkServed(shared.copy());
        failed = failure.poll(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      }
      if (failed instanceof IOException known) {
        throw known;
      }
      throw failed instanceof RuntimeException known ? known : new IllegalStateException(failed);
    } finally {
      threads.forEach(Thread::interrupt);
      for (Thread thread : threads) {
        thread.join();
      }
    }
  }

  private Thread start(String name, Task task) {
    Thread thread =
        new Thread(
            () -> {
              try {
                task.run();
              } catch (InterruptedException e) {
                // The backup or this source was stopped.
              } catch (IOException | RuntimeException | Error e) {
                failure.offer(e);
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
    sources.forEach(
        (endpoint, running) -> {
          if (!wanted.contains(endpoint)) {
            running.thread().interrupt();
          }
        });
    sources.keySet().retainAll(wanted);
    for (String endpoint : wanted) {
      if (!sources.containsKey(endpoint)) {
        LogSource source = new LogSource(endpoint, shared);
        sources.put(endpoint, new Running(source, start("kv-log-" + endpoint, source::run)));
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
    sources.forEach(
        (endpoint, running) -> {
          KvException last = running.source().status().failure();
          if (last != null) {
            failures.failed(endpoint, last);
          }
        });
    failures.checkCredentials();
  }
}
