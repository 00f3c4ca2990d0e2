package io.ratiskv.client;

import org.jspecify.annotations.Nullable;

/**
 * Starts a span of a trace for each call that a {@link CallListener} would see, except a whole
 * {@link KvClient#read}. It is told neither keys nor values.
 *
 * <p>Its methods run concurrently. They must return quickly and must not call the client.
 * Exceptions that they throw are logged and don't affect the call.
 */
@FunctionalInterface
public interface CallTracer {
  /**
   * Called on the caller's thread when a call starts. For the renewal of a lease, that is a timer
   * thread which other clients share. Returns null to leave the call untraced.
   */
  @Nullable Span start(CallListener.Kind kind);

  /**
   * Like {@link #start}, for a whole call of {@link KvClient#transact}. The span ends on the same
   * thread, after those of the call's reads and commits; as {@link CallListener.End#NOT_APPLIED} if
   * the function throws. By default there is no such span.
   */
  default @Nullable Span startTransact() {
    return null;
  }

  /** The span of one call. */
  @FunctionalInterface
  interface Span {
    /** Called once, on any thread, when the call completes. */
    void end(CallListener.End end);
  }
}
