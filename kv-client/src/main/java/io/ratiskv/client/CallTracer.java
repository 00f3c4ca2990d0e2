package io.ratiskv.client;

import org.jspecify.annotations.Nullable;

/**
 * Starts a span of a trace for each call that a {@link CallListener} would see. It is told neither
 * keys nor values.
 *
 * <p>Its methods run concurrently. They must return quickly and must not call the client.
 * Exceptions that they throw are logged and don't affect the call.
 */
@FunctionalInterface
public interface CallTracer {
  /** Called on the caller's thread when a call starts. Returns null to leave the call untraced. */
  @Nullable Span start(CallListener.Kind kind);

  /** The span of one call. */
  @FunctionalInterface
  interface Span {
    /**
     * Called once, when the call completes. That is on any thread, except that a span of {@link
     * CallListener.Kind#TRANSACT} ends on the thread that started it, after the spans of its reads
     * and commits.
     */
    void end(CallListener.End end);
  }
}
