package io.ratiskv.client;

import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operation.Kind;
import io.ratiskv.protocol.v1.Transaction;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A write that a thread sends while it runs a function that may be repeated. Conditions are
 * ignored, and both branches count, so that the rules for such writes do not depend on the data.
 */
record PlainWrite(Operation operation) {
  private static final Set<Kind> KEEP_KEYS =
      EnumSet.of(
          Kind.TRANSACTION,
          Kind.GET,
          Kind.SELECT,
          Kind.OPEN_LEASE,
          Kind.RENEW_LEASE,
          Kind.CLOSE_LEASE);

  private Stream<Operation> steps() {
    Transaction parts = operation.getTransaction();
    return Stream.of(List.of(operation), parts.getThenList(), parts.getOtherwiseList())
        .flatMap(List::stream);
  }

  /** Returns false for a transaction that only reads, or that only opens or closes leases. */
  boolean changesKeys() {
    return steps().anyMatch(step -> !KEEP_KEYS.contains(step.getKind()));
  }

  /** Completes a sentence about the write with the first key that it names. */
  String describe() {
    return steps()
        .map(Operation::getKey)
        .filter(key -> !key.isEmpty())
        .findFirst()
        .map(key -> "uses " + TxConflict.describe(key))
        .orElse("writes");
  }

  /** Names the first key or range at which the write can invalidate these reads. */
  Optional<String> findOverlap(ReadSet reads) {
    return steps().filter(step -> overlaps(step, reads)).findFirst().map(PlainWrite::subjectOf);
  }

  private static boolean overlaps(Operation step, ReadSet reads) {
    return switch (step.getKind()) {
      case PUT, PUT_KEEPING_EXPIRY, APPEND, INCREMENT, DELETE ->
          // With a suffix, the servers select a key that has this prefix.
          step.getSuffix().isEmpty()
              ? reads.covers(step.getKey())
              : reads.hasScannedIn(KeyRange.prefix(step.getKey().toByteArray()));
      case PUT_NEXT -> reads.overlaps(KeyRange.prefix(step.getKey().toByteArray()));
      case DELETE_RANGE -> reads.overlaps(rangeOf(step));
      case EXPIRE, OPEN_LEASE, RENEW_LEASE, CLOSE_LEASE -> false;
      case TRANSACTION, GET, SELECT, KIND_UNSPECIFIED, UNRECOGNIZED -> false;
    };
  }

  private static String subjectOf(Operation step) {
    return step.getKind() == Kind.DELETE_RANGE
        ? TxConflict.describe(rangeOf(step))
        : TxConflict.describe(step.getKey());
  }

  private static KeyRange rangeOf(Operation deletion) {
    return new KeyRange(deletion.getKey(), deletion.getEnd());
  }
}
