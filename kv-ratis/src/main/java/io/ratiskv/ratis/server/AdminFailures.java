package io.ratiskv.ratis.server;

import java.util.concurrent.CompletionException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;

/**
 * The status of a failed answer to an operator. It tells whether a change was made: {@code
 * FAILED_PRECONDITION} and {@code ABORTED}: no; {@code UNAVAILABLE}: perhaps, wholly or in part.
 */
public final class AdminFailures {
  private AdminFailures() {}

  /** Not made; the same request fails again until something else changes. */
  public static StatusRuntimeException refused(String why) {
    return Status.FAILED_PRECONDITION.withDescription(why).asRuntimeException();
  }

  /** Not made; the same request may succeed later, or at another server. */
  public static StatusRuntimeException notNow(String why) {
    return Status.ABORTED.withDescription(why).asRuntimeException();
  }

  public static StatusRuntimeException unknown(String why) {
    return Status.UNAVAILABLE.withDescription(why).asRuntimeException();
  }

  /** The failure of a change of members in Ratis. */
  static StatusRuntimeException ofChange(@Nullable Throwable failure) {
    @Nullable Throwable cause =
        failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof ReconfigurationInProgressException) {
      return notNow("another membership change is in progress");
    }
    if (cause instanceof ReconfigurationTimeoutException) {
      return refused("the new server is not responding or not catching up: start it with --join");
    }
    if (cause instanceof SetConfigurationException) {
      return refused("Raft rejected the change: " + cause.getMessage());
    }
    return unknown("the leader changed or stopped during the operation: retry (" + cause + ")");
  }

  /** Any failure as a status, with a description. */
  public static StatusRuntimeException asStatus(Throwable failure) {
    @Nullable Throwable cause =
        failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof StatusRuntimeException status
        ? status
        : Status.INTERNAL.withDescription("failed: " + cause).asRuntimeException();
  }

  /** What a failure says. */
  public static String why(Throwable failure) {
    return String.valueOf(asStatus(failure).getStatus().getDescription());
  }
}
