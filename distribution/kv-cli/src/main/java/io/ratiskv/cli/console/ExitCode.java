package io.ratiskv.cli.console;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.IntSupplier;

/**
 * The exit codes of {@code kv}. They never change, because scripts depend on them. Codes 20 to 26
 * match {@code io.ratiskv.statemachine.runtime.Fatal.Reason}.
 */
public enum ExitCode {
  DONE(0, "Success."),
  NOT_FOUND(1, "get, delete, expire: the key does not exist."),
  USAGE(2, "Invalid command line or setting; nothing was done."),
  NOT_APPLIED(3, "The command failed. The reported write was not applied and never will be."),
  UNKNOWN(
      4, "The command failed. The reported write may have been applied, or may be applied later."),
  NOT_STARTED(5, "A server could not start, or all 'kv dev' servers have exited."),
  UNHEALTHY(
      6,
      "status: no quorum agrees on a leader, or replicas have diverged. selftest: a check"
          + " failed."),
  DATA_UNUSABLE(7, "A data directory or backup is corrupt, in use, or belongs to another server."),
  NO_JAVA(8, "kv itself could not be built or run."),
  CONDITION_FAILED(
      9,
      "A condition failed: nothing was written, except by the 'else' branch of txn. lock: another"
          + " client holds the lock."),
  LOG_FAILED(20, "Fatal server error: cannot write the Raft log."),
  APPLY_FAILED(21, "Fatal server error: cannot apply a log entry."),
  SNAPSHOT_INSTALL_FAILED(22, "Fatal server error: cannot install a snapshot."),
  DIVISION_CLOSED(23, "Fatal server error: Ratis has shut down."),
  SERVICE_FAILED(24, "Fatal server error: cannot submit requests to Raft."),
  OUT_OF_MEMORY(25, "Fatal server error: out of heap memory."),
  MEMBERSHIP_CONFLICT(26, "Fatal server error: replaced while down, or a member of two clusters."),
  INTERNAL(70, "Internal error; KV_DEBUG=1 shows the stack trace.");

  private final int number;
  private final String meaning;

  ExitCode(int number, String meaning) {
    this.number = number;
    this.meaning = meaning;
  }

  public int number() {
    return number;
  }

  /**
   * Runs a program and returns its exit code. Whatever it throws goes to the thread's handler of
   * uncaught exceptions, and results in {@link #INTERNAL}. The JVM would exit with 1, which means
   * that a key does not exist.
   */
  public static int of(IntSupplier program) {
    try {
      return program.getAsInt();
    } catch (RuntimeException | Error e) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
      return INTERNAL.number;
    }
  }

  /** Returns the description of each exit code for the help text, in ascending order. */
  public static Map<String, String> descriptions() {
    Map<String, String> descriptions = new LinkedHashMap<>();
    for (ExitCode code : values()) {
      descriptions.put(Integer.toString(code.number), code.meaning);
    }
    return descriptions;
  }
}
