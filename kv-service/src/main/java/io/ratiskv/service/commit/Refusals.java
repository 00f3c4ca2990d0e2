package io.ratiskv.service.commit;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.ratis.Lifecycle;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.core.decode.MalformedException;
import org.jspecify.annotations.Nullable;

/** Creates refusals (error responses). Messages are for people; programs use code and numbers. */
public final class Refusals {
  private Refusals() {}

  public static Refusal.Builder of(Code code, long actual, long limit) {
    return Refusal.newBuilder()
        .setCode(code)
        .setActual(actual)
        .setLimit(limit)
        .setMessage(message(code, actual, limit));
  }

  public static Refusal.Builder of(Code code, String message) {
    return Refusal.newBuilder().setCode(code).setMessage(message);
  }

  public static Refusal.Builder of(MalformedException e) {
    return of(e.code(), String.valueOf(e.getMessage())).setActual(e.actual()).setLimit(e.limit());
  }

  /** Returns a refusal if the client expects a different cluster name, otherwise null. */
  public static Refusal.@Nullable Builder wrongCluster(String expected, ServerIdentity identity) {
    return expected.isEmpty() || expected.equals(identity.cluster())
        ? null
        : of(
            Code.WRONG_CLUSTER,
            "this is cluster '" + identity.cluster() + "', the client expects '" + expected + "'");
  }

  private static String message(Code code, long actual, long limit) {
    return switch (code) {
      case SESSION_EXPIRED -> "the session has expired or does not exist";
      case DENIED -> "the session belongs to another principal";
      case SEQUENCE_REUSED ->
          "a different batch was already applied with sequence number "
              + actual
              + "; the next is "
              + limit;
      case FENCED -> "batch " + actual + " was fenced and will never be applied";
      case STALE ->
          "the response to batch "
              + actual
              + " is no longer retained; the oldest retained is "
              + limit;
      case OUT_OF_ORDER -> "batch " + actual + " is out of order; expected batch " + limit;
      case WINDOW_EXCEEDED ->
          "too many unacknowledged batches in the session: " + actual + ", limit " + limit;
      case TOO_MANY_SESSIONS ->
          "too many open sessions: "
              + actual
              + ", limit "
              + limit
              + "; close unused clients, or raise max-clients-per-principal and max-connections";
      case OVERLOADED -> "the server is overloaded: " + actual + " pending, limit " + limit;
      default -> code + ": " + actual + ", limit " + limit;
    };
  }

  /** Returns a refusal if a server in this phase cannot serve its local state, otherwise null. */
  static Refusal.@Nullable Builder unlessServing(Lifecycle phase) {
    return phase == Lifecycle.SERVING ? null : of(Code.UNAVAILABLE, phase.reason());
  }
}
