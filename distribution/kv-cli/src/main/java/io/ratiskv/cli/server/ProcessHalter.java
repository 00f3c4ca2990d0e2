package io.ratiskv.cli.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.protocol.DirectMemory;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.snapshot.DataHeap;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/** Halts the process immediately after a fatal server error. */
final class ProcessHalter implements Fatal {
  /** Bounds the wait for the final message, because standard error may be blocked. */
  private static final long MESSAGE_TIMEOUT_MILLIS = 1_000;

  private final Shell shell;
  private final String server;

  ProcessHalter(Shell shell, String server) {
    this.shell = shell;
    this.server = server;
  }

  @Override
  public void halt(Reason given, String message, Throwable cause) {
    Reason reason = isOutOfMemory(cause) ? Reason.OUT_OF_MEMORY : given;
    try {
      Thread report = new Thread(() -> report(reason, message, cause), "kv-last-words");
      report.start();
      report.join(MESSAGE_TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      Runtime.getRuntime().halt(reason.exitCode());
    }
  }

  private void report(Reason reason, String message, Throwable cause) {
    shell.note("server " + server + " is exiting: " + reason + ": " + message.replace('\n', ' '));
    if (DirectMemory.isExhausted(cause)) {
      shell.note(DirectMemory.advice());
    } else if (reason == Reason.OUT_OF_MEMORY) {
      shell.note(
          "the maximum heap size is "
              + (Runtime.getRuntime().maxMemory() >> 20)
              + " MiB: increase it with -Xmx in KV_JAVA_OPTS");
      String warning = DataHeap.lastWarning();
      if (warning != null) {
        shell.note("as it warned earlier, " + warning);
      }
    }
    if (shell.isDebug()) {
      cause.printStackTrace(shell.err());
    }
    StandardStreams.flush();
  }

  /** Returns whether the failure or one of its causes is an {@link OutOfMemoryError}. */
  private static boolean isOutOfMemory(@Nullable Throwable failure) {
    Throwable cause = failure;
    while (cause != null && !(cause instanceof OutOfMemoryError)) {
      cause = cause.getCause();
    }
    return cause != null;
  }

  /**
   * Halts the process when any thread runs out of memory. Ratis and gRPC only log the error or let
   * the thread die, which would leave a broken server running as a member of the cluster.
   */
  void watchMemory() {
    MemoryWatch watch = new MemoryWatch(this);
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      context.addTurboFilter(watch);
    }
    Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
      watch.check(failure);
      if (before != null) {
        before.uncaughtException(thread, failure);
      } else {
        System.err.print("Exception in thread \"" + thread.getName() + "\" ");
        failure.printStackTrace();
      }
    });
  }

  /** A log filter that halts the process when an {@link OutOfMemoryError} is logged. */
  static final class MemoryWatch extends TurboFilter {
    private final Fatal fatal;

    MemoryWatch(Fatal fatal) {
      this.fatal = fatal;
    }

    private void check(@Nullable Throwable failure) {
      if (failure != null && isOutOfMemory(failure)) {
        fatal.halt(Reason.OUT_OF_MEMORY, String.valueOf(failure.getMessage()), failure);
      }
    }

    @Override
    public FilterReply decide(
        @Nullable Marker marker,
        Logger logger,
        Level level,
        @Nullable String format,
        Object @Nullable [] params,
        @Nullable Throwable failure) {
      check(failure);
      return FilterReply.NEUTRAL;
    }
  }
}
