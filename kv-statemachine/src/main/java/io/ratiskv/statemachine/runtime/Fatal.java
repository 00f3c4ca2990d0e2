package io.ratiskv.statemachine.runtime;

/**
 * Stops a server that cannot continue, usually after an error that makes its state or its responses
 * unreliable. A server process exits immediately, without any cleanup that could block.
 */
@FunctionalInterface
public interface Fatal {
  /**
   * Stops the server. May be called by any thread, and more than once. If it returns, the caller
   * must do no further work.
   */
  void halt(Reason reason, String message, Throwable cause);

  /** Why the server stops, with the exit code of the process. */
  enum Reason {
    /** Not an error: the server was removed from its cluster. */
    REMOVED(0),
    /**
     * The log can't be written: the disk is full or faulty. After an fsync has failed, a later one
     * that succeeds proves nothing.
     */
    LOG_FAILED(20),
    /** An entry could not be applied, or this replica's state differs from the leader's. */
    APPLY_FAILED(21),
    /** A snapshot from the leader could not be loaded. */
    SNAPSHOT_INSTALL_FAILED(22),
    /** Ratis closed its division, which is this server's member of the Raft group. */
    DIVISION_CLOSED(23),
    /** Requests can no longer be submitted to Raft, or a background task has thrown an error. */
    SERVICE_FAILED(24),
    /** The heap is exhausted. Any thread may have died, so the server is no longer reliable. */
    OUT_OF_MEMORY(25),
    /** The server was replaced while it was down, or is a member of two clusters. */
    MEMBERSHIP_CONFLICT(26);

    private final int exitCode;

    Reason(int exitCode) {
      this.exitCode = exitCode;
    }

    public int exitCode() {
      return exitCode;
    }
  }
}
