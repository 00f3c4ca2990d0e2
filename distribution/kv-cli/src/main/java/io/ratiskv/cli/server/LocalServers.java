package io.ratiskv.cli.server;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.ShellWords;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.bootstrap.Rejoin;
import io.ratiskv.server.config.Deployment;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.TaskThread;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Servers in this JVM. */
public final class LocalServers implements Servers {
  private final Shell shell;
  private final ServerOptions options;
  private final Deployment deployment;
  private final int count;
  private final List<Running> servers = new ArrayList<>();
  private final TaskThread timer = new TaskThread("kv-idle-memory");

  private record Running(KvServer server, ServerPorts ports) {}

  private LocalServers(Shell shell, ServerOptions options, Deployment deployment, int count) {
    this.shell = shell;
    this.options = options;
    this.deployment = deployment;
    this.count = count;
  }

  /**
   * Starts servers for development or a trial, and returns when all of them listen.
   *
   * @throws CommandException if a server cannot be started; the others are then stopped
   */
  public static LocalServers start(Shell shell, List<ServerConfig> configs) {
    return start(shell, new ServerOptions(), Deployment.DEVELOPMENT, configs);
  }

  /** Starts servers whose configurations come from these options. */
  static LocalServers start(
      Shell shell, ServerOptions options, Deployment deployment, List<ServerConfig> configs) {
    LocalServers servers = new LocalServers(shell, options, deployment, configs.size());
    StandardStreams.detach();
    new ProcessHalter(shell, configs.get(0).id()).watchMemory();
    try {
      servers.startAll(configs);
      // With a shorter timeout, the pause of a full collection could cause an election.
      if (configs.get(0).electionTimeout().compareTo(ServerConfig.DEFAULT_ELECTION_TIMEOUT) >= 0) {
        servers.checkEvery(IdleMemory.PERIOD, new IdleMemory(System::gc)::check);
        // Without that collection, a heap that has grown would stay large.
        if (Boolean.getBoolean(BusyHeap.PROPERTY)) {
          BusyHeap.ofThisJvm().ifPresent(heap -> servers.checkEvery(BusyHeap.PERIOD, heap::check));
        }
      }
      return servers;
    } catch (CommandException e) {
      servers.close();
      throw e;
    }
  }

  /** Starts the servers concurrently, because the servers of a new cluster wait for each other. */
  private void startAll(List<ServerConfig> configs) {
    ExecutorService threads = Executors.newFixedThreadPool(count);
    CompletionService<Running> starts = new ExecutorCompletionService<>(threads);
    configs.forEach(config -> starts.submit(() -> start(config)));
    CommandException failure = null;
    try {
      for (int i = 0; i < count; i++) {
        try {
          servers.add(starts.take().get());
        } catch (ExecutionException e) {
          failure = failure == null ? asCommandException(e) : failure;
          // Interrupt the other starts, which may be waiting for the failed server.
          threads.shutdownNow();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      failure =
          new CommandException(ExitCode.NOT_STARTED, "interrupted while starting the servers", e);
    } finally {
      threads.shutdownNow();
    }
    if (failure != null) {
      throw failure;
    }
  }

  /** Returns the server that was the first to start. */
  KvServer first() {
    return servers.get(0).server();
  }

  private void checkEvery(Duration period, Consumer<List<ServerStatus>> check) {
    var _ =
        timer.scheduleWithFixedDelay(
            () -> check.accept(servers.stream().map(each -> each.server.status().now()).toList()),
            period.toMillis(),
            period.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  private static CommandException asCommandException(ExecutionException e) {
    return e.getCause() instanceof CommandException known
        ? known
        : new CommandException(ExitCode.INTERNAL, "internal error: " + e.getCause(), e);
  }

  private Running start(ServerConfig config) {
    ProcessHalter end = new ProcessHalter(shell, config.id());
    try {
      KvServer server = KvServer.start(config, deployment, end);
      try {
        return new Running(server, ServerPorts.open(config, server));
      } catch (IOException | RuntimeException e) {
        server.close();
        throw e;
      }
    } catch (OutOfMemoryError e) {
      end.halt(Fatal.Reason.OUT_OF_MEMORY, "not enough heap to load the data", e);
      throw e;
    } catch (DataDirectoryException | DamagedSnapshotsException e) {
      throw failure(ExitCode.DATA_UNUSABLE, config, e);
    } catch (IllegalArgumentException e) {
      throw failure(ExitCode.USAGE, config, e);
    } catch (IOException | RuntimeException e) {
      throw failure(ExitCode.NOT_STARTED, config, e);
    }
  }

  private CommandException failure(ExitCode code, ServerConfig config, Exception cause) {
    String message = cause.getMessage() == null ? cause.toString() : cause.getMessage();
    String help =
        count == 1 && Rejoin.canRecover(config, cause)
            ? "\nIf the other servers are running, and 'kv status' shows that they have your data,"
                + " this command moves the current data aside and rejoins the cluster:\n  "
                + ShellWords.join(options.allWords(shell.kv(), "rejoin", config))
            : "";
    return new CommandException(
        code, "server " + config.id() + " cannot start: " + message + help, cause);
  }

  @Override
  public void close() {
    timer.shutdownNow();
    List<CompletableFuture<Void>> ends =
        servers.stream()
            .map(server ->
                CompletableFuture.runAsync(
                    () -> close(server), task -> new Thread(task, "kv-stop").start()))
            .toList();
    ends.forEach(CompletableFuture::join);
  }

  private void close(Running running) {
    KvServer server = running.server();
    try {
      running.ports().close();
      if (count == 1) {
        // Servers that share a process stop together, so none of them could take over leadership.
        server
            .transferLeadership()
            .ifPresent(next -> shell.note("transferred leadership to " + next));
      }
      server.close();
    } catch (IOException | RuntimeException e) {
      shell.note("a server did not stop cleanly: " + e);
    }
  }
}
