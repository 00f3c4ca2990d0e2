package io.ratiskv.it;

import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Builds raw lease operations. These leases are not renewed automatically. */
final class Leases {
  private Leases() {}

  static Operation open(long lease, long millis) {
    return operation(Operation.Kind.OPEN_LEASE, lease).setMillis(millis).build();
  }

  static Operation renew(long lease, long millis) {
    return operation(Operation.Kind.RENEW_LEASE, lease).setMillis(millis).build();
  }

  static Operation close(long lease) {
    return operation(Operation.Kind.CLOSE_LEASE, lease).build();
  }

  /** Returns an operation that puts a key and attaches it to a lease. */
  static Operation put(String key, long lease) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    return Operation.newBuilder()
        .setKind(Operation.Kind.TRANSACTION)
        .setTransaction(
            Transaction.newBuilder()
                .addThen(Operation.newBuilder().setKind(Operation.Kind.PUT).setKey(bytes))
                .addThen(operation(Operation.Kind.EXPIRE, lease).setKey(bytes)))
        .build();
  }

  private static Operation.Builder operation(Operation.Kind kind, long lease) {
    return Operation.newBuilder().setKind(kind).setLease(lease);
  }
}
