package io.ratiskv.service.grpc;

import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Suppresses gRPC's warnings about single streams. It logs one with a stack trace whenever a client
 * cancels a call whose replies are still queued, as a scan or watch does that is closed early.
 *
 * <p>A filter could be more selective, but the logger belongs to the whole JVM, and would keep the
 * class loader of an unloaded application alive.
 */
final class CancelledStreams {
  /** A field, because Java forgets the settings of loggers that nobody holds. */
  private static final Logger GRPC =
      Logger.getLogger("org.apache.ratis.thirdparty.io.grpc.netty.NettyServerHandler");

  private CancelledStreams() {}

  /** Applies to all servers of the process, unless the application has set the logger's level. */
  static void silence() {
    if (GRPC.getLevel() == null) {
      GRPC.setLevel(Level.SEVERE);
    }
  }
}
