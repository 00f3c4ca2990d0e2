package io.ratiskv.client;

import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.protocol.v1.TransactionResult;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Moves the writes of {@link io.ratiskv.client.Transaction#include} ahead of the selections that
 * could skip them, and puts the results back in call order. Immutable.
 */
final class ExecutionOrder {
  private static final ExecutionOrder AS_CALLED = new ExecutionOrder(List.of());

  /** The operations' positions in call order, listed in execution order; empty if they agree. */
  private final List<Integer> order;

  private ExecutionOrder(List<Integer> order) {
    this.order = order;
  }

  /** Orders the operations before {@code otherwise}, given the positions of the included ones. */
  static ExecutionOrder of(List<Operation> branch, BitSet included) {
    if (included.isEmpty() || branch.stream().noneMatch(ExecutionOrder::isSelection)) {
      return AS_CALLED;
    }
    List<Integer> order = new ArrayList<>();
    for (int i = 0; i < branch.size(); i++) {
      int place = i;
      for (int j = i - 1; included.get(i) && j >= 0; j--) {
        Operation earlier = branch.get(order.get(j));
        if (covers(earlier, branch.get(i).getKey())) {
          break;
        }
        place = isSelection(earlier) ? j : place;
      }
      order.add(place, i);
    }
    return new ExecutionOrder(order);
  }

  private static boolean isSelection(Operation operation) {
    return operation.getKind() == Operation.Kind.SELECT;
  }

  /** Returns whether an operation may use a key, so that a write to it must not overtake it. */
  private static boolean covers(Operation operation, ByteString key) {
    return switch (operation.getKind()) {
      case SELECT -> key.startsWith(operation.getKey());
      case DELETE_RANGE -> new KeyRange(operation.getKey(), operation.getEnd()).contains(key);
      default -> key.equals(operation.getKey());
    };
  }

  Transaction toSend(Transaction called) {
    if (order.isEmpty()) {
      return called;
    }
    List<Operation> ordered = order.stream().map(called::getThen).toList();
    return called.toBuilder().clearThen().addAllThen(ordered).build();
  }

  /** Returns the result of an applied transaction, up to its first skipped operation. */
  TransactionResult inCallOrder(TransactionResult received) {
    if (order.isEmpty()) {
      return received;
    }
    TransactionResult.Builder result = received.toBuilder().clearNumbers();
    int[] executedAt = new int[order.size()];
    for (int i = 0; i < order.size(); i++) {
      executedAt[order.get(i)] = i;
    }
    for (int i = 0; i < order.size() && executedAt[i] < received.getNumbersCount(); i++) {
      result.addNumbers(received.getNumbers(executedAt[i]));
    }
    return result.build();
  }
}
