package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.statemachine.core.decode.EntryDecoder;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Values;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the keys that the requests of an entry name before they are executed, so that the engine
 * waits for many disk reads or cache misses at once. It never affects a result.
 */
final class Prefetch {
  /** Bounds the heap, together with the size of one request. */
  private static final int KEYS_AT_ONCE = 1024;

  private Prefetch() {}

  /**
   * Prefetches for some requests, instead of the previous ones.
   *
   * @return the position of the first request after {@code from} that is not covered
   */
  static int next(Values values, List<EntryDecoder.Request> requests, int from) {
    List<Bytes> keys = new ArrayList<>();
    int end = from;
    while (end < requests.size() && keys.size() < KEYS_AT_ONCE) {
      EntryDecoder.Request request = requests.get(end++);
      request.puts().keys().forEach(key -> keys.add(Bytes.wrap(key)));
      addKeys(request.operations(), keys);
    }
    values.prefetch(keys);
    return end;
  }

  private static void addKeys(List<Operation> operations, List<Bytes> keys) {
    for (Operation operation : operations) {
      switch (operation.getKind()) {
        case PUT, PUT_KEEPING_EXPIRY, PUT_NEXT, APPEND, DELETE, INCREMENT, GET, EXPIRE -> {
          if (operation.getSuffix().isEmpty()) {
            keys.add(Bytes.copyOf(operation.getKey()));
          }
        }
        case TRANSACTION -> addKeys(operation.getTransaction(), keys);
        default -> {}
      }
    }
  }

  private static void addKeys(Transaction transaction, List<Bytes> keys) {
    for (Condition condition : transaction.getWhenList()) {
      if (condition.getKind() != Condition.Kind.SELECTS_NONE
          && condition.getKind() != Condition.Kind.RANGE_UNCHANGED) {
        keys.add(Bytes.copyOf(condition.getKey()));
      }
    }
    addKeys(transaction.getThenList(), keys);
    addKeys(transaction.getOtherwiseList(), keys);
  }
}
