package io.ratiskv.cli;

import io.ratiskv.cli.console.Shell;

/** Runs {@code kv} in the test's JVM, which saves starting a process for each command. */
public final class InProcessKv {
  private InProcessKv() {}

  /** Runs a command, and returns its exit code. */
  public static int run(Shell shell, String... arguments) {
    return Kv.run(shell, arguments);
  }
}
