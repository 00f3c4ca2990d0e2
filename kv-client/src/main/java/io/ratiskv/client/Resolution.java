package io.ratiskv.client;

/**
 * The outcome of a write, as determined by {@link AsyncKvClient#resolve}. Every outcome except
 * {@link Lost} is final, unless the cluster is restored from a backup.
 */
public sealed interface Resolution {
  /** A visitor with one method per outcome. */
  interface Handler<R> {
    R applied(Applied applied);

    R refusedByLimit(RefusedByLimit refused);

    R neverApplied(NeverApplied never);

    R lost(Lost lost);
  }

  /** Calls the handler method for this outcome and returns its result. */
  <R> R handle(Handler<R> handler);

  /**
   * The write was applied exactly once.
   *
   * @param version the version of the write; 0 if the servers have discarded the result
   * @param number for a put or append, the resulting value length in bytes; for an increment, the
   *     sum; for a delete, the number of keys deleted; for a transaction or conditional write, 1 if
   *     the conditions held and 0 otherwise
   */
  record Applied(long version, long number) implements Resolution {
    /**
     * Returns the numeric result.
     *
     * @throws IllegalStateException if the servers have discarded it, so that {@link #version} is 0
     */
    @Override
    public long number() {
      if (version == 0) {
        throw new IllegalStateException(
            "the write was applied, but the servers have discarded its result. Check that version() is not 0, or read the key");
      }
      return number;
    }

    @Override
    public <R> R handle(Handler<R> handler) {
      return handler.applied(this);
    }
  }

  /**
   * The servers rejected the write because it exceeded a limit. It will never be applied.
   *
   * @param what a description of the quantity that was too large or too small
   * @param actual the value of that quantity
   * @param limit the limit that was violated
   */
  record RefusedByLimit(String what, long actual, long limit) implements Resolution {
    @Override
    public <R> R handle(Handler<R> handler) {
      return handler.refusedByLimit(this);
    }
  }

  /**
   * The write was not applied and never will be. It is safe to retry. This is also the outcome if a
   * condition failed and the write had no {@linkplain Transaction#otherwise otherwise} branch.
   */
  record NeverApplied() implements Resolution {
    @Override
    public <R> R handle(Handler<R> handler) {
      return handler.neverApplied(this);
    }
  }

  /**
   * The servers cannot determine whether the write was applied.
   *
   * @param why a human-readable reason
   */
  record Lost(String why) implements Resolution {
    @Override
    public <R> R handle(Handler<R> handler) {
      return handler.lost(this);
    }
  }
}
