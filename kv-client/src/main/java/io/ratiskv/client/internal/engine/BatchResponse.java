package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.RefusalFailures;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.protocol.v1.TransactionResult;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The results of a batch, indexed by the position of each write. Immutable. */
public final class BatchResponse {
  /** The response for a batch that was fenced before it arrived, and so will never be applied. */
  static final BatchResponse FENCED =
      new BatchResponse(BatchResult.newBuilder().setFenced(true).build(), null);

  private final BatchResult result;

  /** Null unless a disk is nearly full; empty if the leader does not say which. */
  private final @Nullable String diskFullReason;

  private final Map<Integer, OperationRefusal> refusals = new HashMap<>();
  private final Map<Integer, TransactionResult> transactions = new HashMap<>();

  BatchResponse(BatchResult result, @Nullable String diskFullReason) {
    this.result = result;
    this.diskFullReason = diskFullReason;
    result.getRefusalsList().forEach(refusal -> refusals.put(refusal.getPosition(), refusal));
    result.getTransactionsList().forEach(each -> transactions.put(each.getPosition(), each));
  }

  /** Returns a protocol failure if the number of results differs from {@code writes}, else null. */
  @Nullable Failure mismatch(int writes) {
    int results = result.getNumbersCount();
    return result.getFenced() || results == writes
        ? null
        : new Failure(
            Kind.PROTOCOL,
            "the server returned %d results for %d operations".formatted(results, writes));
  }

  /** Returns the write's failure, or null if the write was executed. */
  @Nullable Failure failure(int position) {
    if (result.getFenced()) {
      return new Failure(
          Kind.FENCED, "another client resolved this request, so it will never be applied");
    }
    OperationRefusal refusal = refusals.get(position);
    if (refusal == null) {
      return null;
    }
    return diskFullReason != null
        ? RefusalFailures.onFullDisk(refusal, diskFullReason)
        : RefusalFailures.failure(refusal);
  }

  /** Returns the version assigned to the write, even if it changed nothing. */
  public long version(int position) {
    return result.getVersion() + position;
  }

  /** Returns the transaction's result, which is empty if the write is not a transaction. */
  public TransactionResult transaction(int position) {
    return transactions.getOrDefault(position, TransactionResult.getDefaultInstance());
  }

  /** Returns whether the write's conditions held; true if it has none. */
  public boolean isApplied(int position) {
    return !transactions.containsKey(position) || result.getNumbers(position) == 1;
  }

  /** Returns the key's version after the write; its existing version if a condition failed. */
  public long keyVersion(int position) {
    return isApplied(position) ? version(position) : transaction(position).getFailedVersion();
  }

  /** Returns the numeric result of a single write. A conditional write is sent as a transaction. */
  public long number(int position) {
    TransactionResult inner = transactions.get(position);
    if (inner == null) {
      return result.getNumbers(position);
    }
    return inner.getNumbersCount() == 0 ? 0 : inner.getNumbers(0);
  }

  /** Returns whether a range deletion stopped before it had deleted all keys. */
  public boolean isUnfinished(int position) {
    return result.getUnfinishedList().contains(position);
  }

  WriteOutcome outcome(int position) {
    Failure failure = failure(position);
    if (failure != null) {
      return WriteOutcome.of(failure);
    }
    if (result.getShortened()) {
      return result.getWithoutEffectList().contains(position)
          ? WriteOutcome.NEVER_APPLIED
          : new WriteOutcome(null, 0, 0);
    }
    int size = result.getNumbersCount();
    if (position >= size) {
      return Resolves.lost("there is no position " + position + " in a request of " + size);
    }
    boolean nothingDone = !isApplied(position) && transaction(position).getNumbersCount() == 0;
    return nothingDone
        ? WriteOutcome.NEVER_APPLIED
        : new WriteOutcome(null, version(position), result.getNumbers(position));
  }
}
