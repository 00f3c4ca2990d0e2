package io.ratiskv.client;

import io.ratiskv.client.CallListener.End;
import io.ratiskv.client.CallListener.Kind;
import io.ratiskv.internal.ApplicationCode;
import io.ratiskv.internal.ClientLog;
import org.jspecify.annotations.Nullable;

/** Reports one call to the application's listener and tracer, whose failures are only logged. */
final class CallReport {
  private static final ClientLog LOG = ClientLog.of(Calls.class);

  private final Kind kind;
  private final @Nullable CallListener listener;
  private CallTracer.@Nullable Span span;

  /** Reports the start of the call. Must run on the caller's thread. */
  CallReport(Kind kind, @Nullable CallListener listener, @Nullable CallTracer tracer) {
    this.kind = kind;
    this.listener = listener;
    if (tracer != null) {
      safely("CallTracer", () -> span = tracer.start(kind));
    }
  }

  /** Reports the start of a whole {@link KvClient#transact}, which no listener sees. */
  static CallReport ofTransact(@Nullable CallTracer tracer) {
    return new CallReport(
        Kind.TRANSACTION, null, tracer == null ? null : kind -> tracer.startTransact());
  }

  static void conflict(@Nullable CallListener listener) {
    if (listener != null) {
      safely("CallListener", listener::conflicted);
    }
  }

  static void read(@Nullable CallListener listener, End end, long startNanos) {
    if (listener != null) {
      safely("CallListener", () -> listener.readEnded(end, System.nanoTime() - startNanos));
    }
  }

  void end(End end, long startNanos) {
    CallTracer.Span started = span;
    if (started != null) {
      safely("CallTracer", () -> started.end(end));
    }
    CallListener target = listener;
    if (target != null) {
      safely("CallListener", () -> target.ended(kind, end, System.nanoTime() - startNanos));
    }
  }

  private static void safely(String type, Runnable callback) {
    try {
      callback.run();
    } catch (Throwable e) {
      ApplicationCode.restoreInterrupt(e);
      LOG.warn("A " + type + " threw an exception", e);
    }
  }
}
