package io.ratiskv.cli.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.ratiskv.cli.console.Arguments;
import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.SignalHook;
import io.ratiskv.cli.console.StandardOutput;
import io.ratiskv.cli.console.Windows;
import io.ratiskv.client.CallListener;
import io.ratiskv.client.KvClient;
import io.ratiskv.internal.KeyText;
import io.ratiskv.recipes.KvLock;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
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
  /**
   * The environment variable that holds the lock's key. Descendants inherit it, so it also
   * identifies the command's processes.
   */
  private static final String VARIABLE = "KV_LOCK_KEY";

  private static final boolean HAS_PROC = Files.isReadable(Path.of("/proc/self/environ"));
  private static final long GRACE_MILLIS = 10_000;
  private static final long LONGEST_MARGIN_MILLIS = 30_000;
  private static final long LONGEST_PAUSE_MILLIS = 1_000;
  private static final long SHORTEST_PAUSE_MILLIS = 10;

  /**
   * A watchdog script that terminates the command's processes if this JVM is killed. It waits for
   * EOF on its input, then signals every process whose environment contains the mark ($1): first
   * SIGTERM, then SIGKILL, $2 seconds apart. It needs {@code /proc}.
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
      description =
          "How long to wait for the lock. Waiters are served in order. Default: do not wait.")
  private @Nullable Duration wait;

  @Parameters(index = "0", paramLabel = "NAME", description = "The name of the lock, without #.")
  private String name = "";

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "COMMAND",
      description = "The command to run, after --. The options of 'kv lock' come before it.")
  private List<String> command = List.of();

  /** The running command, once started. Guarded by {@code this}. */
  private @Nullable Running running;

  /** Set when a signal arrives. Written while holding the monitor of {@code this}. */
  private volatile boolean isShuttingDown;

  /** Whether the lock was acquired, and neither its release nor a warning has followed. */
  private final AtomicBoolean needsRelease = new AtomicBoolean();

  /** Exempts all arguments from the UTF-8 check, because the child command may accept any bytes. */
  @Override
  List<String> texts() {
    return List.of();
  }

  /** Rejects an option or a {@code --} after the command's first word, which may be its own. */
  private void checkCommand() {
    int protectedWords = Arguments.countAfterDelimiter(parsed());
    if ((protectedWords >= 0 && protectedWords < command.size())
        || Arguments.after(parsed(), "COMMAND").stream().anyMatch(ArgSpec::isOption)) {
      throw usage(
          "an option or -- after '%s' may belong to that command or to 'kv lock'. Write: kv lock NAME [OPTIONS] -- %s [ARGUMENTS]"
              .formatted(command.get(0), command.get(0)));
    }
  }

  @Override
  protected int run(KvClient kv) throws InterruptedException {
    checkCommand();
    SignalHook hook = new SignalHook("kv-unlock", () -> release(kv));
    try {
      KvLock lock = new KvLock(kv, name, ttl);
      Optional<KvLock.Held> acquired = lock.tryAcquire(wait == null ? Duration.ZERO : wait);
      if (acquired.isEmpty()) {
        shell.note("not run: another process holds the lock " + KeyText.of(name));
        return ExitCode.CONDITION_FAILED.number();
      }
      needsRelease.set(true);
      clients.listen(this::callEnded);
      try (KvLock.Held held = acquired.get()) {
        int exitCode = runWith(held);
        // After a signal this blocks, and the hook releases the lock instead.
        hook.remove();
        return exitCode;
      } finally {
        warnUnlessReleased();
        clients.listen(null);
      }
    } finally {
      hook.remove();
    }
  }

  /** Notes the release, which is the only write besides renewals while the lock is held. */
  private void callEnded(CallListener.Kind kind, CallListener.End end, long nanos) {
    boolean isRelease =
        kind == CallListener.Kind.TRANSACTION || kind == CallListener.Kind.CLOSE_LEASE;
    if (isRelease && end == CallListener.End.DONE) {
      needsRelease.set(false);
    }
  }

  /** Prints what the library only logs, because client commands have no log. */
  private void warnUnlessReleased() {
    if (needsRelease.getAndSet(false)) {
      shell.note(
          "warning: the release of the lock "
              + KeyText.of(name)
              + " is unconfirmed, so the lock may stay taken until its --ttl has passed");
    }
  }

  private int runWith(KvLock.Held held) throws InterruptedException {
    // The key's suffix is random and ASCII, so it can be searched for in process environments.
    String mark = held.key().substring(held.key().lastIndexOf('#'));
    // A fifth of the TTL per signal is safe: the last renewal was at most a third of the TTL ago.
    String seconds = Double.toString(Math.min(ttl.toMillis(), 150_000) / 5e3);
    ProcessBuilder guard =
        new ProcessBuilder("sh", "-c", GUARD, "kv-lock-guard", mark, seconds)
            .redirectOutput(Redirect.DISCARD)
            .redirectError(Redirect.DISCARD);
    // Otherwise an enclosing "kv lock" would treat the watchdog as one of its own processes.
    guard.environment().remove(VARIABLE);
    try {
      if (Windows.IS_CURRENT) {
        // The watchdog needs a shell and /proc. On Linux it works even if this JVM's entry is
        // hidden.
        return start(held, mark).await();
      }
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
    if (isShuttingDown) {
      throw new IllegalStateException("the process is shutting down");
    }
    running = new Running(held, mark);
    return running;
  }

  /** Terminates the command or prevents its start, then closes the client. Runs after a signal. */
  private void release(KvClient kv) {
    Running last;
    synchronized (this) {
      isShuttingDown = true;
      last = running;
    }
    if (last != null) {
      last.end();
    }
    kv.close();
    warnUnlessReleased();
  }

  /**
   * The running command and all its descendants. On Linux, descendants are found by the mark in
   * their environment, even if they were orphaned. Elsewhere an orphan is known only if it was seen
   * before its parent exited.
   *
   * <p>An environment variable survives reparenting and new sessions. A process group would not
   * work, because scripts create their own, and cgroups need privileges.
   */
  private final class Running {
    private final KvLock.Held held;
    private final String mark;
    private final Process process;
    private final Set<ProcessHandle> known = new HashSet<>();

    /** How long before the lock expires the processes are terminated. */
    private final long marginMillis = Math.min(ttl.toMillis() / 4, LONGEST_MARGIN_MILLIS);

    Running(KvLock.Held held, String mark) throws IOException {
      this.held = held;
      this.mark = mark;
      ProcessBuilder builder =
          new ProcessBuilder(command).inheritIO().redirectOutput(StandardOutput.ofChild());
      if (!shell.hasInput() && !shell.inputIsTerminal()) {
        // In "kv shell < file", the command would otherwise consume the script's remaining lines.
        builder.redirectInput(Redirect.PIPE);
      }
      restoreLocale(builder.environment());
      builder.environment().put("KV_LOCK_TOKEN", Long.toString(held.token()));
      builder.environment().put(VARIABLE, held.key());
      process = builder.start();
      process.getOutputStream().close();
    }

    /**
     * Waits until the command and all its descendants except daemons have exited, and returns the
     * command's exit code. Terminates them if the lock is about to expire or the thread is
     * interrupted.
     */
    int await() throws InterruptedException {
      long longest = Math.min(LONGEST_PAUSE_MILLIS, marginMillis / 5);
      try {
        while (!process.waitFor(longest, MILLISECONDS)) {
          if (!HAS_PROC) {
            liveDescendants();
          }
          terminateIfExpiring();
        }
        // Also wait for background jobs that a script has left running, such as "work &".
        long pause = SHORTEST_PAUSE_MILLIS;
        for (List<ProcessHandle> left = workers(); !left.isEmpty(); left = workers()) {
          if (pause < longest && 2 * pause >= longest) {
            String ended = command.get(0) + " has exited; the lock is held until ";
            shell.note(ended + "these processes exit: " + left);
          }
          pause = Math.min(2 * pause, longest);
          Thread.sleep(pause);
          terminateIfExpiring();
        }
        return process.exitValue();
      } catch (InterruptedException e) {
        end();
        throw e;
      }
    }

    /** Terminates all processes if renewal is failing, while the lock is still certainly held. */
    private void terminateIfExpiring() {
      if (held.remaining().toMillis() < marginMillis) {
        shell.note("error: the lock cannot be renewed; terminating " + command.get(0));
        terminate(marginMillis / 2);
        process.destroyForcibly();
        terminateDescendants(marginMillis / 4);
      }
    }

    /**
     * Sends SIGTERM to the command, waits for it to exit, then terminates its remaining
     * descendants.
     */
    void end() {
      terminate(GRACE_MILLIS);
      if (process.isAlive()) {
        shell.note("the lock is held until " + command.get(0) + " exits");
        process.onExit().join();
      }
      terminateDescendants(GRACE_MILLIS);
    }

    /** Sends SIGTERM only to the command, so that it can stop its children in an orderly way. */
    private void terminate(long graceMillis) {
      liveDescendants();
      process.destroy();
      process.onExit().completeOnTimeout(process, graceMillis, MILLISECONDS).join();
    }

    /**
     * Sends SIGTERM to the remaining descendants, and SIGKILL after the grace period. Returns when
     * all have exited.
     */
    private void terminateDescendants(long graceMillis) {
      long start = System.nanoTime();
      Set<ProcessHandle> asked = new HashSet<>();
      for (List<ProcessHandle> left = liveDescendants();
          !left.isEmpty();
          left = liveDescendants()) {
        if (System.nanoTime() - start > MILLISECONDS.toNanos(graceMillis)) {
          left.forEach(ProcessHandle::destroyForcibly);
        } else {
          left.stream().filter(asked::add).forEach(ProcessHandle::destroy);
        }
        // Wait uninterruptibly: the lock must not be released while a process is still running.
        new CompletableFuture<>()
            .completeOnTimeout(null, SHORTEST_PAUSE_MILLIS, MILLISECONDS)
            .join();
      }
    }

    /**
     * Returns the descendants to wait for. Daemons, which run in a separate POSIX session, are
     * meant to outlive the command and are included only after a signal.
     */
    private List<ProcessHandle> workers() {
      String session = stat(ProcessHandle.current(), 3);
      return liveDescendants().stream()
          .filter(one -> isShuttingDown || stat(one, 3).equals(session))
          .toList();
    }

    /** Returns the command's live descendants, excluding the command itself. */
    private synchronized List<ProcessHandle> liveDescendants() {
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

  /** Undoes the launcher's change of LC_ALL, which is meant for this JVM alone. */
  private static void restoreLocale(Map<String, String> environment) {
    String before = System.getProperty("kv.locale");
    if (before != null && before.isEmpty()) {
      environment.remove("LC_ALL");
    } else if (before != null) {
      environment.put("LC_ALL", before.substring(before.indexOf('=') + 1));
    }
  }

  /**
   * Returns a field of Linux's /proc/PID/stat, where 0 is the state and 3 the session. Returns an
   * empty string on other systems.
   */
  private static String stat(ProcessHandle process, int field) {
    String stat = read(process, "stat");
    // Skip the process name, which is in parentheses and may contain spaces.
    String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", -1);
    return field < fields.length ? fields[field] : "";
  }

  private static String read(ProcessHandle process, String file) {
    try {
      return Files.readString(Path.of("/proc", Long.toString(process.pid()), file), ISO_8859_1);
    } catch (IOException e) {
      return ""; // The process has exited or belongs to another user, or this is not Linux.
    }
  }
}
