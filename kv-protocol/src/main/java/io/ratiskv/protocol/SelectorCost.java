package io.ratiskv.protocol;

import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Selector;
import io.ratiskv.protocol.v1.Transaction;
import java.util.List;

/**
 * The bytes that selectors reserve in the reply to their batch. The selectors of one batch may
 * reserve {@link Limits#MAX_TRANSACTION_READ_BYTES} in total. Because the amount is known in
 * advance, such transactions can share a batch, unlike those with a GET.
 */
public final class SelectorCost {
  /** Limits a batch to 128 selectors and range conditions. */
  private static final int MIN_BYTES = 512;

  /** The most range conditions that fit into a batch. */
  public static final int MAX_RANGES = Limits.MAX_TRANSACTION_READ_BYTES / MIN_BYTES;

  private SelectorCost() {}

  /** Returns the bytes that a transaction reserves. */
  public static long of(Transaction transaction) {
    long bytes = Math.max(of(transaction.getThenList()), of(transaction.getOtherwiseList()));
    for (Condition condition : transaction.getWhenList()) {
      bytes += condition.getKind() == Condition.Kind.SELECTS_NONE ? MIN_BYTES : 0;
      bytes += condition.getKind() == Condition.Kind.RANGE_UNCHANGED ? MIN_BYTES : 0;
    }
    return bytes;
  }

  private static long of(List<Operation> branch) {
    long bytes = 0;
    for (Operation operation : branch) {
      if (operation.getKind() == Operation.Kind.SELECT) {
        Selector selector = operation.getSelector();
        int key =
            selector.getPattern().isEmpty()
                ? Limits.MAX_KEY_BYTES
                : operation.getKey().size() + selector.getPattern().size();
        bytes += Math.max(MIN_BYTES, key + Integer.toUnsignedLong(selector.getMaxValueBytes()));
      }
    }
    return bytes;
  }
}
