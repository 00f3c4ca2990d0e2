package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a write, as determined by a resolve.
 *
 * @param failure null if the write took effect; of kind {@code SESSION_EXPIRED} if the outcome can
 *     no longer be determined
 * @param version the write's version; 0 if unknown
 * @param number the write's numeric result, as in {@link io.ratiskv.protocol.v1.BatchResult}
 */
public record WriteOutcome(@Nullable Failure failure, long version, long number) {
  /** The write had no effect and never will. */
  static final WriteOutcome NEVER_APPLIED =
      of(new Failure(Kind.FENCED, "the write was never applied"));

  static WriteOutcome of(Failure failure) {
    return new WriteOutcome(failure, 0, 0);
  }
}
