package io.ratiskv.it.process;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.it.Eventually;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One server of {@link KvProcesses}: {@code kv server} in a separate process, which exits when this
 * JVM does.
 *
 * <p>Any thread may query its state; only one thread at a time may start or stop it.
 */
public final class ServerProcess {
  /** Longer than a response takes on a busy machine. */
  private static final Duration ANSWER = Duration.ofSeconds(2);

  private final String id;
  private final Placement placement;
  private final int clientPort;
  private final int raftPort;
  private final Path output;
  private final List<String> unexpectedEnds = new ArrayList<>();
  private final KvAdmin admin;

  private volatile @Nullable Run lastRun;
  private volatile boolean paused;
  private volatile int starts;
  private volatile long outputStart;

  /** A process, and the exit codes that the test expects of it. */
  private record Run(Process process, Set<Integer> expectedCodes) {}

  ServerProcess(String id, Placement placement, int clientPort, int raftPort, Path output) {
    this.id = id;
    this.placement = placement;
    this.clientPort = clientPort;
    this.raftPort = raftPort;
    this.output = output;
    admin =
        placement.operator() == null
            ? KvAdmin.withTimeout(ANSWER)
            : KvAdmin.withTimeout(ANSWER, placement.operator());
  }

  public String id() {
    return id;
  }

  public Placement placement() {
    return placement;
  }

  public Path data() {
    return placement.data();
  }

  /** Returns the client address, even while the server is down. */
  public String endpoint() {
    return placement.host() + ":" + clientPort;
  }

  public int clientPort() {
    return clientPort;
  }

  public int raftPort() {
    return raftPort;
  }

  /** Returns this server's entry in {@code --servers}. */
  String member() {
    return id + "=" + endpoint() + "/" + placement.host() + ":" + raftPort;
  }

  /** Returns how many times the server was started. */
  public int starts() {
    return starts;
  }

  /** Starts the process, and allows it the given exit codes. */
  synchronized void start(List<String> command, Set<Integer> expectedCodes) throws IOException {
    if (isRunning()) {
      throw new IllegalStateException(id + " is running");
    }
    List<String> all = new ArrayList<>(placement.prefix());
    all.addAll(command);
    ProcessBuilder builder =
        new ProcessBuilder(all)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()));
    builder.environment().putAll(placement.environment());
    outputStart = Files.exists(output) ? Files.size(output) : 0;
    paused = false;
    starts++;
    Run started = new Run(builder.start(), ConcurrentHashMap.newKeySet());
    started.expectedCodes().addAll(expectedCodes);
    lastRun = started;
    var _ = started.process().onExit().thenAccept(ended -> noteEnd(started));
  }

  private synchronized void noteEnd(Run ended) {
    int code = ended.process().exitValue();
    if (!ended.expectedCodes().contains(code)) {
      unexpectedEnds.add(id + " ended with exit code " + code + ": " + lastOutput());
    }
  }

  /** Allows one more exit code for the running process. */
  public void expectEnd(int code) {
    run().expectedCodes().add(code);
  }

  /** Returns each unexpected exit, with its code and the process's output. */
  public synchronized List<String> unexpectedEnds() {
    return List.copyOf(unexpectedEnds);
  }

  private Run run() {
    Run now = lastRun;
    if (now == null) {
      throw new IllegalStateException(id + " was not started");
    }
    return now;
  }

  private Process process() {
    return run().process();
  }

  public long pid() {
    return process().pid();
  }

  public boolean isRunning() {
    Run now = lastRun;
    return now != null && now.process().isAlive();
  }

  public boolean isPaused() {
    return paused && isRunning();
  }

  /** Sends SIGKILL without waiting for the exit. */
  public void sendKill() {
    expectEnd(128 + 9);
    process().destroyForcibly();
  }

  /** Sends SIGKILL, and waits for the exit. */
  public void kill() {
    sendKill();
    awaitEnd(Duration.ofSeconds(30));
  }

  /** Sends SIGTERM, and waits for the shutdown, which must be graceful if the start is complete. */
  public void stop() {
    expectEnd(0);
    if (!lastOutput().contains(" listens")) {
      expectEnd(128 + 15);
    }
    process().destroy();
    awaitEnd(Duration.ofSeconds(30));
  }

  /** Sends SIGSTOP. */
  public void pause() throws IOException {
    paused = true;
    Shell.run("kill", "-STOP", String.valueOf(pid()));
  }

  /** Sends SIGCONT. */
  public void resume() throws IOException {
    Shell.run("kill", "-CONT", String.valueOf(pid()));
    paused = false;
  }

  /**
   * Waits for the process to exit.
   *
   * @return its exit code
   * @throws AssertionError on timeout
   */
  public int awaitEnd(Duration timeout) {
    OptionalInt code = endWithin(timeout);
    if (code.isEmpty()) {
      throw new AssertionError(id + " has not ended in " + timeout + ": " + lastOutput());
    }
    return code.getAsInt();
  }

  /** Waits for the process to exit, and returns its exit code; empty on timeout. */
  public OptionalInt endWithin(Duration timeout) {
    Process now = process();
    try {
      return now.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)
          ? OptionalInt.of(now.exitValue())
          : OptionalInt.empty();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the server's status; empty if it is down, paused or unresponsive. */
  public Optional<ServerStatus> status() {
    if (!isRunning() || paused) {
      return Optional.empty();
    }
    try {
      return Optional.of(admin.status(endpoint()));
    } catch (KvException e) {
      return Optional.empty();
    }
  }

  /** Returns the first status that the server sends, even if a pause of the machine delays it. */
  public ServerStatus awaitStatus() {
    List<ServerStatus> found = new ArrayList<>();
    Eventually.until(id + " answers", () -> status().map(found::add).isPresent());
    return found.getFirst();
  }

  public boolean leads() {
    return status().filter(status -> status.raft().role() == ServerStatus.Role.LEADER).isPresent();
  }

  /** Returns the output of all runs. */
  public String output() throws IOException {
    return Files.exists(output) ? Files.readString(output) : "";
  }

  /** Returns the output since the last start. */
  public String lastOutput() {
    try (RandomAccessFile file = new RandomAccessFile(output.toFile(), "r")) {
      byte[] bytes = new byte[(int) Math.max(0, file.length() - outputStart)];
      file.seek(outputStart);
      file.readFully(bytes);
      return new String(bytes, StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      return "(its output can't be read: " + e.getMessage() + ")";
    }
  }

  /**
   * Returns the arguments of the last {@code kv} command with this name that the server printed for
   * its operator.
   */
  List<String> printedCommand(String name) {
    String mark = " " + name + " --id ";
    String line =
        lastOutput().lines().filter(each -> each.contains(mark)).reduce((a, b) -> b).orElseThrow();
    List<String> words = List.of(line.strip().split(" +"));
    return words.subList(1, words.size());
  }

  /** Returns one line with the process's state and its view of the cluster. */
  String describe() {
    Run now = lastRun;
    if (now != null && !now.process().isAlive()) {
      return id + " ended with exit code " + now.process().exitValue();
    }
    return status()
        .map(status ->
            "%s %s of term %d, led by %s, applied %d of %d"
                .formatted(
                    id,
                    status.raft().role(),
                    status.raft().term(),
                    status.raft().leader(),
                    status.raft().appliedIndex(),
                    status.raft().commitIndex()))
        .orElse(this + " doesn't answer");
  }

  void close() {
    admin.close();
    if (lastRun != null) {
      kill();
    }
  }

  @Override
  public String toString() {
    return id + (isPaused() ? " (paused)" : isRunning() ? "" : " (down)");
  }
}
