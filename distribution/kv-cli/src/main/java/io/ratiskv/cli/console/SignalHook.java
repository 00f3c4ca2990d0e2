package io.ratiskv.cli.console;

import java.util.concurrent.CompletableFuture;

/** Runs a task when a signal such as SIGTERM or Ctrl-C ends the process. */
public final class SignalHook {
  private final Thread thread;

  /**
   * @param name of the thread that runs the task
   */
  public SignalHook(String name, Runnable task) {
    thread = new Thread(task, name);
    Runtime.getRuntime().addShutdownHook(thread);
  }

  /** Removes the task. After a signal this doesn't return, and the process ends. */
  public void remove() {
    try {
      Runtime.getRuntime().removeShutdownHook(thread);
    } catch (IllegalStateException e) {
      // The task runs, and this thread must not interfere, nor be interrupted.
      new CompletableFuture<>().join();
    }
  }
}
