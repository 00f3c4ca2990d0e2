package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import org.jspecify.annotations.Nullable;

/**
 * What became of a write.
 *
 * @param failure null if it took effect. If nobody can tell, its kind is {@code SESSION_EXPIRED}
 * @param version of the write; 0 if it isn't known
 * @param number as in {@link io.ratiskv.protocol.v1.BatchResult}
 */
public record Fate(@Nullable Failure failure, long version, long number) {
  /** It did nothing and never will. */
  static final Fate NEVER_APPLIED = of(new Failure(Kind.FENCED, "the write was never applied"));

  static Fate of(Failure failure) {
    return new Fate(failure, 0, 0);
  }
}
