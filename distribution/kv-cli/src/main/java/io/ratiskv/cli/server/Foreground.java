package io.ratiskv.cli.server;

import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.SignalHook;
import java.time.Duration;
import java.util.concurrent.ExecutionException;

/** Keeps the process running until SIGTERM or Ctrl-C. */
public final class Foreground {
  private static final Duration STOP = Duration.ofSeconds(15);

  private Foreground() {}

  /**
   * Returns an exit code when the thread is interrupted, or when all servers have ended by
   * themselves; after a signal it doesn't return, and the process ends with exit code 0.
   */
  public static int stay(Shell shell, Servers servers) {
    SignalHook hook = new SignalHook("kv-stop", () -> stopAndEnd(shell, servers));
    try {
      servers.allEnded().get();
      hook.remove();
      shell.note("error: all servers have exited");
      return ExitCode.NOT_STARTED.number();
    } catch (InterruptedException e) {
      hook.remove();
      return ExitCode.DONE.number();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    } finally {
      servers.close();
    }
  }

  /** Ends with 0: Java's own exit code after a signal, 143, would mean a failure. */
  private static void stopAndEnd(Shell shell, Servers servers) {
    Thread stop = new Thread(servers::close, "kv-stop-servers");
    stop.start();
    try {
      stop.join(STOP.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    boolean isStopped = !stop.isAlive();
    shell.note(isStopped ? "stopped" : "shutdown timed out after 15 s; terminating the process");
    Runtime.getRuntime().halt((isStopped ? ExitCode.DONE : ExitCode.INTERNAL).number());
  }
}
