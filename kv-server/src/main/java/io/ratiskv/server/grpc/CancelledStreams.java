package io.ratiskv.server.grpc;

import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Suppresses gRPC's per-stream warnings. gRPC logs one with a stack trace whenever a client cancels
 * a call whose replies are still queued, such as a scan or watch that is closed early.
 *
 * <p>A filter could be more selective, but the logger is global to the JVM, and would keep the
 * class loader of an unloaded application alive.
 */
final class CancelledStreams {
  /** A strong reference, because an unreferenced logger is collected and loses its level. */
  private static final Logger GRPC =
      Logger.getLogger("org.apache.ratis.thirdparty.io.grpc.netty.NettyServerHandler");

  private CancelledStreams() {}

  /** Silences the warnings for the whole JVM, unless the application has set the logger's level. */
  static void silence() {
    if (GRPC.getLevel() == null) {
      GRPC.setLevel(Level.SEVERE);
    }
  }
}
