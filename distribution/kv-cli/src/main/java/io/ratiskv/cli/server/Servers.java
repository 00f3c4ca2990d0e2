package io.ratiskv.cli.server;

import io.ratiskv.server.config.Member;
import java.util.concurrent.CompletableFuture;

/**
 * The servers that this process has started. Only servers in child processes can exit individually;
 * a fatal error of a server in this JVM halts the whole process.
 */
public interface Servers extends AutoCloseable {
  /** Returns a future that completes with a description when any server exits. */
  default CompletableFuture<String> firstExit() {
    return new CompletableFuture<>();
  }

  /** Returns a future that completes when all servers have exited. */
  default CompletableFuture<?> allExited() {
    return new CompletableFuture<>();
  }

  /** Starts notifying the user whenever a server exits unexpectedly. */
  default void announceExits() {}

  /** Returns extra information to print next to a server's id and address; may be empty. */
  default String remark(Member server) {
    return "";
  }

  /** Stops the servers; requests in flight have a few seconds to finish. */
  @Override
  void close();
}
