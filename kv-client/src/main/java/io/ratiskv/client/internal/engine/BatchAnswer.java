package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.Refusals;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.protocol.v1.TransactionResult;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The results of a batch, by the positions of its writes. Immutable. */
public final class BatchAnswer {
  /** A fence came before the batch, which will never be applied. */
  static final BatchAnswer FENCED =
      new BatchAnswer(BatchResult.newBuilder().setFenced(true).build());

  private final BatchResult result;
  private final Map<Integer, OperationRefusal> refusals = new HashMap<>();
  private final Map<Integer, TransactionResult> transactions = new HashMap<>();

  BatchAnswer(BatchResult result) {
    this.result = result;
    result.getRefusalsList().forEach(refusal -> refusals.put(refusal.getPosition(), refusal));
    result.getTransactionsList().forEach(each -> transactions.put(each.getPosition(), each));
  }

  /** Why it can't belong to a batch of so many writes; null if it does. */
  @Nullable Failure mismatch(int writes) {
    int results = result.getNumbersCount();
    return result.getFenced() || results == writes
        ? null
        : new Failure(
            Kind.PROTOCOL,
            "the server returned %d results for %d operations".formatted(results, writes));
  }

  /** Null if the write was executed. */
  @Nullable Failure failure(int position) {
    if (result.getFenced()) {
      return new Failure(
          Kind.FENCED, "another client resolved this request, so it will never be applied");
    }
    OperationRefusal refusal = refusals.get(position);
    return refusal == null ? null : Refusals.failure(refusal);
  }

  /** That of the write, whether or not it changed anything. */
  public long version(int position) {
    return result.getVersion() + position;
  }

  /** Empty if the write is no transaction. */
  public TransactionResult transaction(int position) {
    return transactions.getOrDefault(position, TransactionResult.getDefaultInstance());
  }

  /** Whether the write's conditions held; true if it has none. */
  public boolean isApplied(int position) {
    return !transactions.containsKey(position) || result.getNumbers(position) == 1;
  }

  /** The version of the written key, which is older if a condition didn't hold. */
  public long keyVersion(int position) {
    return isApplied(position) ? version(position) : transaction(position).getFailedVersion();
  }

  /** The number of a single write, which is in a transaction if it has conditions. */
  public long number(int position) {
    TransactionResult inner = transactions.get(position);
    if (inner == null) {
      return result.getNumbers(position);
    }
    return inner.getNumbersCount() == 0 ? 0 : inner.getNumbers(0);
  }

  /** Whether a range deletion has left keys. */
  public boolean isUnfinished(int position) {
    return result.getUnfinishedList().contains(position);
  }

  Fate fate(int position) {
    Failure failure = failure(position);
    if (failure != null) {
      return Fate.of(failure);
    }
    if (result.getShortened()) {
      return result.getWithoutEffectList().contains(position)
          ? Fate.NEVER_APPLIED
          : new Fate(null, 0, 0);
    }
    int size = result.getNumbersCount();
    if (position >= size) {
      return Resolves.lost("there is no position " + position + " in a request of " + size);
    }
    boolean nothingDone = !isApplied(position) && transaction(position).getNumbersCount() == 0;
    return nothingDone
        ? Fate.NEVER_APPLIED
        : new Fate(null, version(position), result.getNumbers(position));
  }
}
