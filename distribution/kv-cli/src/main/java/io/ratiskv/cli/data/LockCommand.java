package io.ratiskv.cli.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.SignalHook;
import io.ratiskv.client.KvClient;
import io.ratiskv.recipes.KvLock;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "lock",
    header = "Runs a command while holding a distributed lock.",
    description = {
      "Exits with the command's exit code. If another process holds the lock, does not run the command and exits with 9.",
      "The lock is released when the command and all its descendants, except daemons, have exited. If 'kv lock' receives a signal or cannot renew the lock, it terminates them before another process can acquire the lock.",
      "The command receives the fencing token in $KV_LOCK_TOKEN, and in $KV_LOCK_KEY a key that exists while the lock is held."
    },
    footer = {
      "",
      "Examples:",
      "  kv lock jobs/backup -- ./backup.sh --full",
      "  kv lock jobs/report --wait 10m -- make report"
    })
public final class LockCommand extends DataCommand {
  /** The environment variable with the lock's key, which marks the processes. */
  private static final String VARIABLE = "KV_LOCK_KEY";

  private static final boolean HAS_PROC = Files.isReadable(Path.of("/proc/self/environ"));
  private static final long PATIENCE_MILLIS = 10_000;
  private static final long LONGEST_MARGIN_MILLIS = 30_000;
  private static final long LONGEST_PAUSE_MILLIS = 1_000;
  private static final long SHORTEST_PAUSE_MILLIS = 10;

  /**
   * Ends the processes with a mark ($1) if this Java is killed, which can't do it any more: waits
   * for the end of its input. There are $2 seconds for SIGTERM, and again for SIGKILL. Does nothing
   * where the system has no {@code /proc}.
   */
  private static final String GUARD =
      """
      trap '' HUP INT QUIT TERM
      read -r end
      for signal in TERM KILL KILL; do
        for process in $(grep -lsF -e "$1" /proc/[0-9]*/environ); do
          process=${process%/environ}
          kill -s $signal "${process#/proc/}"
        done
        sleep "$2"
      done
      """;

  @Option(
      names = "--ttl",
      paramLabel = "TIME",
      defaultValue = "10s",
      converter = DurationConverter.class,
      description =
          "Time until the lock is released if this machine fails; at least 1s. Default: 10s.")
  private Duration ttl = Duration.ZERO;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "How long to wait for the lock. Waiters are served in order.")
  private @Nullable Duration wait;

  @Parameters(index = "0", paramLabel = "NAME", description = "The name of the lock, without #.")
  private String name = "";

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "COMMAND",
      description = "The command to run, after --.")
  private List<String> command = List.of();

  /** Guarded by this object. */
  private @Nullable Running running;

  /** After a signal; changed under the same lock. */
  private volatile boolean isEnding;

  /** The command may make something of any. */
  @Override
  List<String> texts() {
    return List.of();
  }

  @Override
  protected int run(KvClient kv) throws InterruptedException {
    SignalHook hook = new SignalHook("kv-unlock", () -> release(kv));
    try {
      KvLock lock = new KvLock(kv, name, ttl);
      Optional<KvLock.Held> acquired = lock.tryAcquire(wait == null ? Duration.ZERO : wait);
      if (acquired.isEmpty()) {
        shell.note("not run: another process holds the lock " + name);
        return ExitCode.CONDITION_FAILED.number();
      }
      try (KvLock.Held held = acquired.get()) {
        int exitCode = runWith(held);
        // After a signal this doesn't return: the hook releases the lock.
        hook.remove();
        return exitCode;
      }
    } finally {
      hook.remove();
    }
  }

  private int runWith(KvLock.Held held) throws InterruptedException {
    // The end of the key is random, and ASCII.
    String mark = held.key().substring(held.key().lastIndexOf('#'));
    // A fifth of the lock's time: the last renewal was a third of it ago at most.
    String seconds = Double.toString(Math.min(ttl.toMillis(), 150_000) / 5e3);
    ProcessBuilder guard =
        new ProcessBuilder("sh", "-c", GUARD, "kv-lock-guard", mark, seconds)
            .redirectOutput(Redirect.DISCARD)
            .redirectError(Redirect.DISCARD);
    // That of a lock around this one would mark it.
    guard.environment().remove(VARIABLE);
    try {
      Process guarding = guard.start();
      try {
        return start(held, mark).await();
      } finally {
        guarding.destroyForcibly();
      }
    } catch (IOException e) {
      throw usage(String.valueOf(e.getMessage()));
    }
  }

  private synchronized Running start(KvLock.Held held, String mark) throws IOException {
    if (isEnding) {
      throw new IllegalStateException("the process is shutting down");
    }
    running = new Running(held, mark);
    return running;
  }

  /** Prevents the start of the command, or ends it. */
  private void release(KvClient kv) {
    Running last;
    synchronized (this) {
      isEnding = true;
      last = running;
    }
    if (last != null) {
      last.end();
    }
    kv.close();
  }

  /**
   * The command, with all processes that it has started, and theirs. Linux tells of all that have a
   * mark in their environment, whatever became of their parents. Elsewhere a process whose parent
   * has ended is known only if it was seen before.
   */
  private final class Running {
    private final KvLock.Held held;
    private final String mark;
    private final Process process;
    private final Set<ProcessHandle> known = new HashSet<>();

    /** How long before the end of the lock's time everything is ended. */
    private final long marginMillis = Math.min(ttl.toMillis() / 4, LONGEST_MARGIN_MILLIS);

    Running(KvLock.Held held, String mark) throws IOException {
      this.held = held;
      this.mark = mark;
      ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
      if (!shell.hasInput() && !shell.readsFromPerson()) {
        // In "kv shell < file" it would read the commands that follow.
        builder.redirectInput(Redirect.PIPE);
      }
      builder.environment().put("KV_LOCK_TOKEN", Long.toString(held.token()));
      builder.environment().put(VARIABLE, held.key());
      process = builder.start();
      process.getOutputStream().close();
    }

    /**
     * Returns the command's exit code when all its processes but daemons have ended. Ends them
     * before the lock is lost, and if the thread is interrupted.
     */
    int await() throws InterruptedException {
      long longest = Math.min(LONGEST_PAUSE_MILLIS, marginMillis / 5);
      try {
        while (!process.waitFor(longest, MILLISECONDS)) {
          if (!HAS_PROC) {
            look();
          }
          endIfDue();
        }
        // What a script has left in the background, like "work &".
        long pause = SHORTEST_PAUSE_MILLIS;
        for (List<ProcessHandle> left = workers(); !left.isEmpty(); left = workers()) {
          if (pause < longest && 2 * pause >= longest) {
            String ended = command.get(0) + " has exited; the lock is held until ";
            shell.note(ended + "these processes exit: " + left);
          }
          pause = Math.min(2 * pause, longest);
          Thread.sleep(pause);
          endIfDue();
        }
        return process.exitValue();
      } catch (InterruptedException e) {
        end();
        throw e;
      }
    }

    /** Ends everything while the lock is still held for certain, if it can't be renewed. */
    private void endIfDue() {
      if (held.remaining().toMillis() < marginMillis) {
        shell.note("error: the lock cannot be renewed; terminating " + command.get(0));
        terminate(marginMillis / 2);
        process.destroyForcibly();
        endRest(marginMillis / 4);
      }
    }

    /** Ends the command, which may take its time, and then what it has left. */
    void end() {
      terminate(PATIENCE_MILLIS);
      if (process.isAlive()) {
        shell.note("the lock is held until " + command.get(0) + " exits");
        process.onExit().join();
      }
      endRest(PATIENCE_MILLIS);
    }

    /** Sends a SIGTERM to the command alone: it may want to end its own processes in order. */
    private void terminate(long patienceMillis) {
      look();
      process.destroy();
      process.onExit().completeOnTimeout(process, patienceMillis, MILLISECONDS).join();
    }

    /** Returns when none is left: SIGTERM ends them, and SIGKILL what is still there later. */
    private void endRest(long patienceMillis) {
      long start = System.nanoTime();
      Set<ProcessHandle> asked = new HashSet<>();
      for (List<ProcessHandle> left = look(); !left.isEmpty(); left = look()) {
        if (System.nanoTime() - start > MILLISECONDS.toNanos(patienceMillis)) {
          left.forEach(ProcessHandle::destroyForcibly);
        } else {
          left.stream().filter(asked::add).forEach(ProcessHandle::destroy);
        }
        // An interrupt doesn't end it: the lock is released afterwards.
        new CompletableFuture<>()
            .completeOnTimeout(null, SHORTEST_PAUSE_MILLIS, MILLISECONDS)
            .join();
      }
    }

    /**
     * Those that belong to the command's work. Daemons do not: they have left for a session of
     * their own, and are there to stay, but not after a signal.
     */
    private List<ProcessHandle> workers() {
      String session = stat(ProcessHandle.current(), 3);
      return look().stream().filter(one -> isEnding || stat(one, 3).equals(session)).toList();
    }

    /** Returns those that run, without the command itself. */
    private synchronized List<ProcessHandle> look() {
      process.descendants().forEach(known::add);
      if (HAS_PROC) {
        ProcessHandle.allProcesses()
            .filter(one -> one.pid() != process.pid() && read(one, "environ").contains(mark))
            .forEach(known::add);
      } else {
        List.copyOf(known).forEach(one -> one.descendants().forEach(known::add));
      }
      known.removeIf(one -> !one.isAlive() || stat(one, 0).equals("Z"));
      return List.copyOf(known);
    }
  }

  /** A field of Linux's /proc/PID/stat: 0 is the state, 3 the session. Empty elsewhere. */
  private static String stat(ProcessHandle process, int field) {
    String stat = read(process, "stat");
    // The name before it is in brackets, and may have blanks.
    String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", -1);
    return field < fields.length ? fields[field] : "";
  }

  private static String read(ProcessHandle process, String file) {
    try {
      return Files.readString(Path.of("/proc", Long.toString(process.pid()), file), ISO_8859_1);
    } catch (IOException e) {
      return ""; // It has ended, or belongs to somebody else; or this isn't Linux.
    }
  }
}
