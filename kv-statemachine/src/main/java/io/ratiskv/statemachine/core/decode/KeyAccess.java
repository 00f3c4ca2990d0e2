package io.ratiskv.statemachine.core.decode;

import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Decides which keys a client may read and write. */
public interface KeyAccess {
  boolean mayRead(ByteString key);

  boolean mayWrite(ByteString key);

  /**
   * Returns whether the client may write all keys of a range.
   *
   * @param end the exclusive end key; empty for no upper bound
   */
  boolean mayWriteRange(ByteString from, ByteString end);

  /** Returns whether the client may read all keys of a range; see {@link #mayWriteRange}. */
  boolean mayReadRange(ByteString from, ByteString end);

  /** Returns whether the client may read all that a condition tests. */
  default boolean mayTest(Condition condition) {
    return condition.getKind() == Condition.Kind.RANGE_UNCHANGED
        ? mayReadRange(condition.getKey(), condition.getEnd())
        : mayRead(condition.getKey());
  }

  /**
   * Returns whether the client may execute an operation. Conditions and gets need read permission;
   * other operations on keys need write permission. An increment needs both, since it returns the
   * value, and so does a put under the next position, whose key starts with that of its counter.
   * Any client with a session may use leases. A selector, and an operation on the selected key,
   * need the permission for the prefix, which covers every key that starts with it. A transaction
   * is forbidden if anything in it is.
   */
  default boolean allows(Operation operation) {
    ByteString key = operation.getKey();
    return switch (operation.getKind()) {
      case PUT, PUT_KEEPING_EXPIRY, APPEND, DELETE, EXPIRE -> mayWrite(key);
      case DELETE_RANGE -> mayWriteRange(key, operation.getEnd());
      case INCREMENT, PUT_NEXT -> mayRead(key) && mayWrite(key);
      case GET, SELECT -> mayRead(key);
      case TRANSACTION -> {
        Transaction parts = operation.getTransaction();
        yield parts.getWhenList().stream().allMatch(this::mayTest)
            && parts.getThenList().stream().allMatch(this::allows)
            && parts.getOtherwiseList().stream().allMatch(this::allows);
      }
      case OPEN_LEASE, RENEW_LEASE, CLOSE_LEASE -> true;
      case KIND_UNSPECIFIED, UNRECOGNIZED -> false;
    };
  }
}
