package io.ratiskv.statemachine;

/**
 * Stops a server that can't go on, mostly after an error that makes its state or its answers
 * unreliable. A server process exits at once, without any clean-up that could block.
 */
@FunctionalInterface
public interface Fatal {
  /**
   * May be called by any thread, and more than once. It may return; the caller then does nothing
   * more.
   */
  void halt(Reason reason, String message, Throwable cause);

  /** The reason, with the exit code of the process. */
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
    /** Ratis closed its division. */
    DIVISION_CLOSED(23),
    /** Requests can't be submitted to Raft any more, so no client would be answered. */
    SERVICE_FAILED(24),
    /** The heap is full. Any thread may have ended, so nothing is certain any more. */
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
