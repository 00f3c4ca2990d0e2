package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operation.Kind;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Builds the operations on leases and expiring keys. */
public final class Leases {
  private Leases() {}

  /** Returns an operation that sets a key's TTL; 0 removes it. */
  public static Operation expire(String key, long millis) {
    return of(Kind.EXPIRE, 0, millis).toBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  /** Returns an operation that attaches a key to a lease. */
  public static Operation attach(String key, long lease) {
    return of(Kind.EXPIRE, lease, 0).toBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  static Operation putKeepingExpiry(String key, String value) {
    return Entries.put(key, value).toBuilder().setKind(Kind.PUT_KEEPING_EXPIRY).build();
  }

  public static Operation open(long lease, long millis) {
    return of(Kind.OPEN_LEASE, lease, millis);
  }

  public static Operation renew(long lease, long millis) {
    return of(Kind.RENEW_LEASE, lease, millis);
  }

  public static Operation close(long lease) {
    return of(Kind.CLOSE_LEASE, lease, 0);
  }

  static Operation of(Kind kind, long lease, long millis) {
    return Operation.newBuilder().setKind(kind).setLease(lease).setMillis(millis).build();
  }
}
