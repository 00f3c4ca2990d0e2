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
   * Blocks until the thread is interrupted or all servers have exited, then returns an exit code.
   * After a signal it never returns: the servers are stopped and the process exits with code 0.
   */
  public static int run(Shell shell, Servers servers) {
    StandardStreams.detach();
    SignalHook hook = new SignalHook("kv-stop", () -> stopAndHalt(shell, servers));
    try {
      servers.allExited().get();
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

  /**
   * Stops the servers and halts. Exits with 0 after a clean stop, because the JVM's default after
   * SIGTERM, 143, would look like a failure.
   */
  private static void stopAndHalt(Shell shell, Servers servers) {
    Thread stop = new Thread(servers::close, "kv-stop-servers");
    stop.start();
    try {
      stop.join(STOP.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    boolean isStopped = !stop.isAlive();
    shell.note(isStopped ? "stopped" : "shutdown timed out after 15 s; terminating the process");
    StandardStreams.flush();
    Runtime.getRuntime().halt((isStopped ? ExitCode.DONE : ExitCode.INTERNAL).number());
  }
}
