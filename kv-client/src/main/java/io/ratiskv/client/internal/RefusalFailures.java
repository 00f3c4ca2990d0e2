package io.ratiskv.client.internal;

import static io.ratiskv.internal.KeyText.quote;

import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.Transaction;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Converts the servers' refusals to failures. Failures are logged, so they contain the length of a
 * value but never its bytes, even if the refusal does.
 */
public final class RefusalFailures {
  public static final Failure FORBIDDEN =
      new Failure(Kind.DENIED, "the access rules do not permit this operation on this key");

  private static final int MAX_NAMED_KEYS = 10;

  private RefusalFailures() {}

  /** Returns the failure of a read whose key the access rules deny. */
  public static Failure forbiddenRead(ByteString key) {
    return new Failure(Kind.DENIED, "the access rules do not permit reading " + quote(key));
  }

  /**
   * Returns the failure of a denied transaction. The servers do not report the key, so this names
   * the candidates. Rules apply to prefixes, so keys from different directories come first.
   */
  public static Failure forbidden(Transaction parts) {
    Set<String> keys = new LinkedHashSet<>();
    parts.getThenList().forEach(part -> keys.add(quote(part.getKey())));
    parts.getOtherwiseList().forEach(part -> keys.add(quote(part.getKey())));
    parts.getWhenList().forEach(part -> keys.add(quote(part.getKey())));
    keys.remove(quote(ByteString.EMPTY));
    if (keys.isEmpty()) {
      return FORBIDDEN;
    }
    Map<String, String> byDirectory = new LinkedHashMap<>();
    keys.forEach(key -> byDirectory.putIfAbsent(key.substring(0, key.lastIndexOf('/') + 1), key));
    List<String> named =
        Stream.concat(byDirectory.values().stream(), keys.stream())
            .distinct()
            .limit(MAX_NAMED_KEYS)
            .toList();
    return new Failure(
        Kind.DENIED,
        "the access rules do not permit this operation on "
            + (keys.size() == 1 ? "" : "at least one of ")
            + String.join(", ", named)
            + (keys.size() > named.size() ? " and " + (keys.size() - named.size()) + " more" : ""));
  }

  /** Returns whether a request that was rejected with this code is retryable. */
  public static boolean isRetryable(Code code) {
    return switch (code) {
      case OVERLOADED, UNAVAILABLE, OUT_OF_ORDER, WINDOW_EXCEEDED -> true;
      default -> false;
    };
  }

  /** Returns the failure for a rejected request. */
  public static Failure failure(Refusal refusal) {
    Failure otherwise = new Failure(Kind.PROTOCOL, describe(refusal));
    return failure(refusal.getCode(), refusal.getActual(), refusal.getLimit(), otherwise);
  }

  /** Returns the failure for one rejected operation of an applied batch. */
  public static Failure failure(OperationRefusal refusal) {
    Code code = refusal.getCode();
    if (code == Code.OVERLOADED) {
      // Such an expensive operation is sent alone in its batch, so a retry would exceed the limit
      // again.
      return limit(LimitMessages.WORK, refusal.getActual(), refusal.getLimit());
    }
    Failure otherwise = new Failure(Kind.REFUSED, "rejected with " + code);
    return code == Code.DENIED
        ? FORBIDDEN
        : failure(code, refusal.getActual(), refusal.getLimit(), otherwise);
  }

  /** Like {@link #failure(OperationRefusal)}, for a leader that reports a nearly full disk. */
  public static Failure onFullDisk(OperationRefusal refusal, String reason) {
    return refusal.getCode() == Code.DATA_TOO_LARGE
        ? limit(
            LimitMessages.DISK + (reason.isEmpty() ? "the leader's disk is nearly full" : reason),
            refusal.getActual(),
            refusal.getLimit())
        : failure(refusal);
  }

  private static Failure failure(Code code, long actual, long limit, Failure otherwise) {
    return switch (code) {
      case WRONG_CLUSTER -> new Failure(Kind.WRONG_CLUSTER, otherwise.text());
      case SESSION_EXPIRED -> new Failure(Kind.SESSION_EXPIRED, otherwise.text());
      case DENIED -> new Failure(Kind.DENIED, otherwise.text());
      case TOO_MANY_SESSIONS -> new Failure(Kind.OVERLOADED, otherwise.text());
      case CHANGES_FORGOTTEN -> new Failure(Kind.POSITION_LOST, otherwise.text());
      case FEATURE_LEVEL_TOO_LOW -> levelTooLow(actual, limit);
      case LEASE_ENDED ->
          new Failure(
              Kind.LEASE_ENDED,
              "the lease has expired, was closed, or belongs to another principal; open a new lease");
      case TOO_MANY_LEASES ->
          new Failure(
              Kind.OVERLOADED,
              "too many open leases in the cluster or for this principal: "
                  + actual
                  + ", limit "
                  + limit
                  + "; close unused leases");
      case NOT_A_NUMBER ->
          new Failure(
              Kind.NOT_A_NUMBER,
              "the stored value (" + actual + " bytes) is not a 64-bit decimal integer");
      case NUMBER_OVERFLOW ->
          new Failure(Kind.OVERFLOW, "adding " + limit + " would overflow a 64-bit integer");
      case KEY_EMPTY, KEY_TOO_LARGE -> limit(LimitMessages.KEY, actual, limit);
      case VALUE_TOO_LARGE -> limit(LimitMessages.RESULTING_VALUE, actual, limit);
      case BATCH_TOO_LARGE -> limit(LimitMessages.REQUEST, actual, limit);
      case TOO_MANY_OPERATIONS -> limit(LimitMessages.OPERATIONS, actual, limit);
      case TOO_MANY_KEYS -> limit(LimitMessages.TRANSACTION_KEYS, actual, limit);
      case LEASE_FULL -> limit(LimitMessages.LEASE_KEYS, actual, limit);
      case DATA_TOO_LARGE -> limit(LimitMessages.STORE, actual, limit);
      case ANSWER_TOO_LARGE -> limit(LimitMessages.TRANSACTION_READ, actual, limit);
      default -> otherwise;
    };
  }

  private static Failure limit(String what, long actual, long limit) {
    return new Failure(Kind.LIMIT, what, actual, limit, false, null);
  }

  /** Returns the failure for a write that needs a higher feature level than the cluster has. */
  public static Failure levelTooLow(long actual, long needed) {
    return new Failure(
        Kind.UNSUPPORTED,
        ("the operation requires feature level %d, but the cluster is at level %d. Upgrade all"
                + " servers, and start or remove any member that is down")
            .formatted(needed, actual));
  }

  public static String describe(Refusal refusal) {
    String text = "rejected: " + refusal.getCode();
    if (refusal.getLimit() != 0) {
      text += " (" + refusal.getActual() + ", limit " + refusal.getLimit() + ")";
    }
    return refusal.getMessage().isEmpty() ? text : text + ": " + refusal.getMessage();
  }
}
