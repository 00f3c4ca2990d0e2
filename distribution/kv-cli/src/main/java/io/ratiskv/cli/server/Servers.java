package io.ratiskv.cli.server;

import io.ratiskv.service.config.Member;
import java.util.concurrent.CompletableFuture;

/**
 * The servers that this process has started. In this JVM none ends by itself: one that can't go on
 * ends the process.
 */
public interface Servers extends AutoCloseable {
  /** Completed with a description when a server has ended by itself. */
  default CompletableFuture<String> oneEnded() {
    return new CompletableFuture<>();
  }

  /** Completed when all servers have ended by themselves. */
  default CompletableFuture<?> allEnded() {
    return new CompletableFuture<>();
  }

  /** From now on, tells the user when a server ends by itself. */
  default void announceEnds() {}

  /** What the user should know about a server besides its id and address; may be empty. */
  default String remark(Member server) {
    return "";
  }

  /** Stops the servers; requests in flight have a few seconds to finish. */
  @Override
  void close();
}
