package io.ratiskv.client;

import io.ratiskv.internal.KeyText;
import io.ratiskv.protocol.v1.Condition;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Ends an attempt whose reads are no longer current. It never reaches the caller of transact. */
final class TxConflict extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String subject;

  /** Creates a conflict, given a description of what has changed. */
  TxConflict(String subject) {
    super(
        "data that the transaction read has changed; its function will run again",
        null,
        false,
        false);
    this.subject = subject;
  }

  static TxConflict of(Condition failed) {
    return new TxConflict(
        failed.getKind() == Condition.Kind.RANGE_UNCHANGED
            ? describe(new KeyRange(failed.getKey(), failed.getEnd()))
            : describe(failed.getKey()));
  }

  static TxConflict ofCluster() {
    return new TxConflict("the whole store, which was restored");
  }

  static String describe(ByteString key) {
    return "key " + KeyText.quote(key);
  }

  static String describe(KeyRange range) {
    return "the range from " + KeyText.quote(range.from()) + " to " + KeyText.quote(range.end());
  }

  String subject() {
    return subject;
  }
}
