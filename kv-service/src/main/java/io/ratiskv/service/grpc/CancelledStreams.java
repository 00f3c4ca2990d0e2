package io.ratiskv.service.grpc;

import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2Error;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2Exception;

/**
 * Suppresses the warning and stack trace that gRPC logs when a client cancels a call whose replies
 * are still queued. That is how every scan or watch ends that is closed early.
 */
final class CancelledStreams {
  /** A field, because Java forgets the settings of loggers that nobody holds. */
  private static final Logger GRPC =
      Logger.getLogger("org.apache.ratis.thirdparty.io.grpc.netty.NettyServerHandler");

  private static boolean isSilenced;

  private CancelledStreams() {}

  /** Applies to all servers of the process, and keeps the application's filter. Idempotent. */
  static synchronized void silence() {
    if (!isSilenced) {
      isSilenced = true;
      Filter other = GRPC.getFilter();
      GRPC.setFilter(entry -> !isCancellation(entry) && (other == null || other.isLoggable(entry)));
    }
  }

  private static boolean isCancellation(LogRecord entry) {
    return entry.getThrown() instanceof Http2Exception.StreamException error
        && error.error() == Http2Error.STREAM_CLOSED;
  }
}
