package io.ratiskv.cli.dev;

import io.ratiskv.cli.config.Settings;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.ShellWords;
import io.ratiskv.cli.server.ServerOptions;
import io.ratiskv.cli.server.Servers;
import io.ratiskv.service.config.Member;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.statemachine.DurableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Servers in processes of their own. They end when this process is gone, for whatever reason: then
 * their standard input ends.
 */
final class ChildServers implements Servers {
  private static final String MAIN_CLASS = "io.ratiskv.cli.Kv";
  private static final long STOP_SECONDS = 10;
  private static final int LAST_WORDS_BYTES = 1000;

  /**
   * A server.
   *
   * @param words the command that starts it
   * @param logStart where this process's output begins in the file
   */
  private record Child(List<String> words, Process process, Path log, long logStart) {}

  private final Shell shell;
  private final Map<Member, Child> children = new LinkedHashMap<>();
  private volatile boolean closing;

  /**
   * Starts the processes, and does not wait for the servers in them.
   *
   * @throws CommandException if a process can't be started; then none runs
   */
  ChildServers(Shell shell, DevCluster cluster) {
    this.shell = shell;
    try {
      DurableFiles.createFolder(cluster.data());
      for (ServerConfig server : cluster.servers()) {
        List<String> words = ServerOptions.words(shell.kv(), "server", server);
        children.put(server.self(), start(words, cluster.data().resolve(server.id() + ".log")));
      }
    } catch (IOException e) {
      close();
      throw new CommandException(
          ExitCode.NOT_STARTED, "cannot start a server: " + e.getMessage(), e);
    }
  }

  /** With this process's Java, flags and class path. */
  private static Child start(List<String> words, Path log) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        // Two processes can't use one port for debugging.
        .filter(flag -> !flag.startsWith("-agentlib:"))
        .forEach(command::add);
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), MAIN_CLASS));
    command.addAll(words.subList(1, words.size()));
    command.add("--until-stdin-ends");
    long logStart = Files.exists(log) ? Files.size(log) : 0;
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    Settings.clear(builder.environment());
    return new Child(words, builder.start(), log, logStart);
  }

  List<ProcessHandle> processes() {
    return children.values().stream().map(child -> child.process().toHandle()).toList();
  }

  /** Calls this with each server that ends, and how. */
  private void whenEnded(BiConsumer<Child, String> action) {
    children.forEach(
        (server, child) -> {
          var unused =
              child
                  .process()
                  .onExit()
                  .thenAccept(end -> action.accept(child, ending(server, end.exitValue())));
        });
  }

  private static String ending(Member server, int code) {
    // As shells and Java have it.
    String how = code > 128 ? "on signal " + (code - 128) : "with code " + code;
    return server.id() + " exited " + how + ".";
  }

  @Override
  public CompletableFuture<String> oneEnded() {
    CompletableFuture<String> first = new CompletableFuture<>();
    whenEnded((child, how) -> first.complete(how + "\n" + lastWords(child)));
    return first;
  }

  /** The end of its output. */
  private static String lastWords(Child child) {
    try (RandomAccessFile file = new RandomAccessFile(child.log().toFile(), "r")) {
      long start = Math.max(child.logStart(), file.length() - LAST_WORDS_BYTES);
      byte[] bytes = new byte[(int) (file.length() - start)];
      file.seek(start);
      file.readFully(bytes);
      return new String(bytes, StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      return "(cannot read its log: " + e.getMessage() + ")";
    }
  }

  @Override
  public CompletableFuture<?> allEnded() {
    return CompletableFuture.allOf(
        children.values().stream()
            .map(child -> child.process().onExit())
            .toArray(CompletableFuture<?>[]::new));
  }

  @Override
  public void announceEnds() {
    whenEnded(
        (child, how) -> {
          if (!closing) {
            String again = ShellWords.join(child.words());
            shell.note(
                "\n" + how + " To restart it, run in another terminal:\n\n  " + again + "\n");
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
