package io.ratiskv.it.check;

import java.util.Objects;

/**
 * The result of the {@link LinearizabilityChecker}. Only {@link #LINEARIZABLE} passes: an undecided
 * check proves nothing, and needs fewer operations per key or fewer unknown outcomes.
 *
 * @param explanation why the history is not linearizable or undecided; empty otherwise
 */
public record Verdict(Kind kind, String explanation) {

  /** The possible results of a check. */
  public enum Kind {
    LINEARIZABLE,
    NOT_LINEARIZABLE,
    /** The search reached a resource limit. */
    UNKNOWN
  }

  /** The only passing verdict. */
  public static final Verdict LINEARIZABLE = new Verdict(Kind.LINEARIZABLE, "");

  public Verdict {
    Objects.requireNonNull(kind, "kind");
    Objects.requireNonNull(explanation, "explanation");
  }

  static Verdict notLinearizable(String explanation) {
    return new Verdict(Kind.NOT_LINEARIZABLE, explanation);
  }

  static Verdict unknown(String reason) {
    return new Verdict(Kind.UNKNOWN, reason);
  }

  @Override
  public String toString() {
    return explanation.isEmpty() ? kind.name() : kind + ": " + explanation;
  }
}
