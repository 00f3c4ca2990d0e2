package io.ratiskv.ratis.server;

import java.util.concurrent.CompletionException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;

/**
 * Creates the gRPC errors of admin operations. The status code gives the outcome: {@code
 * FAILED_PRECONDITION} and {@code ABORTED} mean that nothing changed; {@code UNAVAILABLE} means
 * that the change may have been applied, fully or in part.
 */
public final class AdminFailures {
  private AdminFailures() {}

  /** Returns a non-retryable error: nothing changed, and the request's precondition is not met. */
  public static StatusRuntimeException refused(String why) {
    return Status.FAILED_PRECONDITION.withDescription(why).asRuntimeException();
  }

  /**
   * Returns a retryable error: nothing changed, and the request may succeed later or on another
   * server.
   */
  public static StatusRuntimeException retryable(String why) {
    return Status.ABORTED.withDescription(why).asRuntimeException();
  }

  public static StatusRuntimeException unknown(String why) {
    return Status.UNAVAILABLE.withDescription(why).asRuntimeException();
  }

  /** Converts the failure of a Ratis membership change to a gRPC error. */
  static StatusRuntimeException ofChange(@Nullable Throwable failure) {
    @Nullable Throwable cause =
        failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof ReconfigurationInProgressException) {
      return retryable("another membership change is in progress");
    }
    if (cause instanceof ReconfigurationTimeoutException) {
      return refused(
          "the new server is not responding or not catching up: start it with --join,"
              + " or see its log if it has exited");
    }
    if (cause instanceof SetConfigurationException) {
      return refused("Raft rejected the change: " + cause.getMessage());
    }
    return unknown("the leader changed or stopped during the operation: retry (" + cause + ")");
  }

  /** Converts any failure to a gRPC error with a description. */
  public static StatusRuntimeException asStatus(Throwable failure) {
    @Nullable Throwable cause =
        failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof StatusRuntimeException status
        ? status
        : Status.INTERNAL.withDescription("failed: " + cause).asRuntimeException();
  }

  /** Returns the description of a failure. */
  public static String why(Throwable failure) {
    return String.valueOf(asStatus(failure).getStatus().getDescription());
  }
}
