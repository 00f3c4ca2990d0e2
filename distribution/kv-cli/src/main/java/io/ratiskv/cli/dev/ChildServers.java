package io.ratiskv.cli.dev;

import io.ratiskv.cli.config.Settings;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.ShellWords;
import io.ratiskv.cli.console.StandardOutput;
import io.ratiskv.cli.console.Windows;
import io.ratiskv.cli.console.WindowsArguments;
import io.ratiskv.cli.server.ServerOptions;
import io.ratiskv.cli.server.Servers;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Servers in child processes. Each exits on EOF on its standard input, so none outlives this
 * process, even if it is killed.
 */
final class ChildServers implements Servers {
  private static final String MAIN_CLASS = "io.ratiskv.cli.Kv";
  private static final String WINDOWS_MAIN_CLASS = "io.ratiskv.cli.WindowsMain";
  private static final long STOP_SECONDS = 10;
  private static final int LOG_TAIL_BYTES = 1000;

  /**
   * A server process.
   *
   * @param words the command that starts it
   * @param logStart the offset in the log file at which this process's output starts
   */
  private record Child(List<String> words, Process process, Path log, long logStart) {}

  private final Shell shell;
  private final Map<Member, Child> children = new LinkedHashMap<>();
  private volatile boolean closing;

  /**
   * Starts the processes without waiting for the servers to become ready.
   *
   * @throws CommandException if a process cannot be started; the others are then stopped
   */
  ChildServers(Shell shell, DevCluster cluster) {
    this.shell = shell;
    try {
      DurableFiles.createDirectory(cluster.data());
      for (ServerConfig server : cluster.servers()) {
        List<String> words = new ArrayList<>(ServerOptions.words(shell.kv(), "server", server));
        words.add("--dev");
        children.put(server.self(), start(words, cluster.data().resolve(server.id() + ".log")));
      }
    } catch (IOException e) {
      close();
      throw new CommandException(
          ExitCode.NOT_STARTED, "cannot start a server: " + e.getMessage(), e);
    }
  }

  /** Starts a server process with this JVM's executable, flags and class path. */
  private static Child start(List<String> words, Path log) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        // Two processes cannot share a debug port.
        .filter(flag -> !flag.startsWith("-agentlib:"))
        .filter(flag -> !flag.startsWith("-D" + StandardOutput.PROPERTY + "="))
        // The child writes to a file.
        .filter(flag -> !flag.startsWith("-Dkv.terminal."))
        .forEach(command::add);
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    List<String> arguments = new ArrayList<>(words.subList(1, words.size()));
    arguments.add("--until-stdin-ends");
    Map<String, String> variables = new HashMap<>();
    if (Windows.IS_CURRENT) {
      WindowsArguments.put(arguments, variables);
      command.addAll(List.of(WINDOWS_MAIN_CLASS, Integer.toString(arguments.size())));
    } else {
      command.add(MAIN_CLASS);
      command.addAll(arguments);
    }
    long logStart = Files.exists(log) ? Files.size(log) : 0;
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    Settings.clear(builder.environment());
    builder.environment().putAll(variables);
    return new Child(words, builder.start(), log, logStart);
  }

  List<ProcessHandle> processes() {
    return children.values().stream().map(child -> child.process().toHandle()).toList();
  }

  /** Calls the action whenever a server exits, with a description of its exit status. */
  private void onExit(BiConsumer<Child, String> action) {
    children.forEach((server, child) -> {
      var _ =
          child
              .process()
              .onExit()
              .thenAccept(end -> action.accept(child, describeExit(server, end.exitValue())));
    });
  }

  private static String describeExit(Member server, int code) {
    // Shells and Java report death by signal N as exit code 128 + N.
    String how = code > 128 ? "on signal " + (code - 128) : "with code " + code;
    return server.id() + " exited " + how + ".";
  }

  @Override
  public CompletableFuture<String> firstExit() {
    CompletableFuture<String> first = new CompletableFuture<>();
    onExit((child, how) -> first.complete(how + "\n" + logTail(child)));
    return first;
  }

  /** Returns the tail of the server's log. */
  private static String logTail(Child child) {
    try (RandomAccessFile file = new RandomAccessFile(child.log().toFile(), "r")) {
      long start = Math.max(child.logStart(), file.length() - LOG_TAIL_BYTES);
      byte[] bytes = new byte[(int) (file.length() - start)];
      file.seek(start);
      file.readFully(bytes);
      return new String(bytes, StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      return "(cannot read its log: " + e.getMessage() + ")";
    }
  }

  @Override
  public CompletableFuture<?> allExited() {
    return CompletableFuture.allOf(
        children.values().stream()
            .map(child -> child.process().onExit())
            .toArray(CompletableFuture<?>[]::new));
  }

  @Override
  public void announceExits() {
    onExit((child, how) -> {
      if (!closing) {
        String again = ShellWords.join(child.words());
        shell.note("\n" + how + " To restart it, run in another terminal:\n\n  " + again + "\n");
      }
    });
  }

  @Override
  public String remark(Member server) {
    Child child = children.get(server);
    return child == null ? "" : "pid " + child.process().pid() + ", log in " + child.log();
  }

  @Override
  public void close() {
    closing = true;
    children.values().forEach(child -> child.process().destroy());
    for (Child child : children.values()) {
      try {
        if (!child.process().waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
          child.process().destroyForcibly();
        }
      } catch (InterruptedException e) {
        child.process().destroyForcibly();
        Thread.currentThread().interrupt();
      }
    }
  }
}
