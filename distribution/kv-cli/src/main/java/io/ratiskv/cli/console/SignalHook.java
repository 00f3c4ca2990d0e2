package io.ratiskv.cli.console;

import java.util.concurrent.CompletableFuture;

/** Runs a task when a signal such as SIGTERM or Ctrl-C terminates the process. */
public final class SignalHook {
  private final Thread thread;

  /**
   * Registers the task as a shutdown hook.
   *
   * @param name the name of the thread that runs the task
   */
  public SignalHook(String name, Runnable task) {
    thread = new Thread(task, name);
    Runtime.getRuntime().addShutdownHook(thread);
  }

  /** Unregisters the task. If shutdown has already started, blocks until the process exits. */
  public void remove() {
    try {
      Runtime.getRuntime().removeShutdownHook(thread);
    } catch (IllegalStateException e) {
      // The hook is running. Block uninterruptibly, so that this thread cannot interfere with it.
      new CompletableFuture<>().join();
    }
  }
}
