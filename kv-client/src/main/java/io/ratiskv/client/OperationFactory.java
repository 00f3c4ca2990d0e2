package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.internal.LimitMessages;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.Positions;
import io.ratiskv.protocol.v1.Operation;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** Validates arguments and builds operations from them. The arrays are wrapped, not copied. */
final class OperationFactory {
  private OperationFactory() {}

  static Operation put(byte[] key, byte[] value) {
    return withValue(Operation.Kind.PUT, key, value);
  }

  /** Returns the fewest operations that set a value and its expiry. */
  static List<Operation> put(byte[] key, byte[] value, Expiry expiry) {
    if (expiry.equals(Expiry.keep())) {
      return List.of(putKeepingExpiry(key, value));
    }
    Operation put = put(key, value);
    return expiry.equals(Expiry.never()) ? List.of(put) : List.of(put, expire(key, expiry));
  }

  static Operation putKeepingExpiry(byte[] key, byte[] value) {
    return withValue(Operation.Kind.PUT_KEEPING_EXPIRY, key, value);
  }

  static Operation putNext(String counter, byte[] value) {
    byte[] key = Calls.utf8(counter, "counter");
    LimitExceededException.check(
        "counter size in bytes", key.length, Limits.MAX_KEY_BYTES - Positions.DIGITS);
    return withValue(Operation.Kind.PUT_NEXT, key, value);
  }

  static Operation append(byte[] key, byte[] value) {
    return withValue(Operation.Kind.APPEND, key, value);
  }

  static Operation delete(byte[] key) {
    return withKey(Operation.Kind.DELETE, key).build();
  }

  static Operation get(byte[] key) {
    return withKey(Operation.Kind.GET, key).build();
  }

  static Operation increment(byte[] key, long delta) {
    return withKey(Operation.Kind.INCREMENT, key).setDelta(delta).build();
  }

  static Operation expire(byte[] key, Expiry expiry) {
    Operation.Builder operation = withKey(Operation.Kind.EXPIRE, key);
    if (requireNonNull(expiry, "expiry").equals(Expiry.keep())) {
      throw new IllegalArgumentException(
          "the expiry must be a TTL, a lease or never; Expiry.keep() is only for a put");
    }
    if (expiry instanceof KeptLease lease) {
      operation.setLease(lease.id());
    } else if (expiry instanceof TimeToLive time) {
      operation.setMillis(time.millis());
    }
    return operation.build();
  }

  static Operation deleteRange(KeyRange range) {
    return Operation.newBuilder()
        .setKind(Operation.Kind.DELETE_RANGE)
        .setKey(range.from())
        .setEnd(range.end())
        .build();
  }

  private static Operation withValue(Operation.Kind kind, byte[] key, byte[] value) {
    Operation.Builder operation = withKey(kind, key);
    checkValue(value);
    return operation.setValue(UnsafeByteOperations.unsafeWrap(value)).build();
  }

  private static Operation.Builder withKey(Operation.Kind kind, byte[] key) {
    checkKey(key, "key");
    return Operation.newBuilder().setKind(kind).setKey(UnsafeByteOperations.unsafeWrap(key));
  }

  /**
   * Checks the length of a key or a range bound.
   *
   * @param name the argument's name, for the error message
   */
  static void checkKey(byte[] key, String name) {
    requireNonNull(key, name);
    if (key.length == 0) {
      throw new LimitExceededException(name + " size in bytes", 0, 1);
    }
    if (key.length > Limits.MAX_KEY_BYTES) {
      throw new LimitExceededException(name + " size in bytes", key.length, Limits.MAX_KEY_BYTES);
    }
  }

  static void checkValue(byte[] value) {
    requireNonNull(value, "value");
    if (value.length > Limits.MAX_VALUE_BYTES) {
      throw new LimitExceededException(LimitMessages.VALUE, value.length, Limits.MAX_VALUE_BYTES);
    }
  }
}
