package io.ratiskv.it.chaos;

import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.FencedException;
import io.ratiskv.client.KvException;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.OverloadedException;
import io.ratiskv.client.SessionExpiredException;
import io.ratiskv.client.UnavailableException;
import java.util.List;
import java.util.concurrent.CompletionException;

/**
 * Defines the call failures that faults and timeouts explain. Any other failure fails the run, such
 * as a response that no correct server sends, or a limit that the load never reaches.
 */
final class ExpectedFailures {
  private static final List<Class<? extends KvException>> FAILURES =
      List.of(
          DeadlineExceededException.class,
          FencedException.class,
          OverloadedException.class,
          SessionExpiredException.class,
          UnavailableException.class);

  private ExpectedFailures() {}

  /**
   * Returns the exception that a call failed with.
   *
   * @throws AssertionError if no fault explains it
   */
  static KvException of(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof KvException known && FAILURES.contains(known.getClass())) {
      return known;
    }
    // A leader rejects growth between the filling of its disk and its exit.
    if (cause instanceof LimitExceededException full && full.toString().contains("disk")) {
      return full;
    }
    throw new AssertionError("no fault explains that a call failed so: " + cause, failure);
  }
}
