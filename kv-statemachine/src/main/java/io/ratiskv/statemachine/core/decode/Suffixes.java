package io.ratiskv.statemachine.core.decode;

import io.ratiskv.protocol.v1.Operation;
import java.util.List;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Validates the operations of a transaction that apply to a selected key. */
final class Suffixes {
  /** The operations that can apply to a selected key. */
  private static final Set<Operation.Kind> SINGLE_KEY =
      Set.of(
          Operation.Kind.PUT,
          Operation.Kind.PUT_KEEPING_EXPIRY,
          Operation.Kind.APPEND,
          Operation.Kind.DELETE,
          Operation.Kind.INCREMENT,
          Operation.Kind.EXPIRE,
          Operation.Kind.GET);

  private Suffixes() {}

  /**
   * Checks that each operation with a suffix is a single-key operation that names the prefix of the
   * preceding select. Access rules see only that prefix, so it must be the one that was searched.
   */
  static void check(List<Operation> branch) throws MalformedException {
    ByteString prefix = ByteString.EMPTY;
    for (Operation operation : branch) {
      if (!operation.getSuffix().isEmpty()
          && !(SINGLE_KEY.contains(operation.getKind()) && operation.getKey().equals(prefix))) {
        throw new MalformedException(
            "an operation with a key suffix must be a single-key operation after a select with the same prefix");
      }
      if (operation.getKind() == Operation.Kind.SELECT) {
        prefix = operation.getKey();
      }
    }
  }
}
