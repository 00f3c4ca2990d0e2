package io.ratiskv.it.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Groups the writes of one key that have an unknown outcome, and whose input no get has seen. Those
 * of one kind and length can replace each other, so the search uses them only in call order instead
 * of trying every subset.
 */
final class EquivalentWrites {
  private record Group(Operation.Kind kind, int length) {}

  /** For each member of a group but the first, the member that was called before it. */
  private final Map<Integer, Integer> predecessors = new HashMap<>();

  private final BitSet placed = new BitSet();

  EquivalentWrites(List<Operation> operations) {
    List<Integer> byCall =
        IntStream.range(0, operations.size())
            .filter(
                i -> !operations.get(i).isOk() && isUnseen(operations.get(i).input(), operations))
            .boxed()
            .sorted(Comparator.comparingLong(i -> operations.get(i).callNanos()))
            .toList();
    Map<Group, Integer> last = new HashMap<>();
    for (int index : byCall) {
      Operation write = operations.get(index);
      Integer before =
          last.put(new Group(write.kind(), write.input().getBytes(UTF_8).length), index);
      if (before != null) {
        predecessors.put(index, before);
      }
    }
  }

  private static boolean isUnseen(String input, List<Operation> operations) {
    return input.isEmpty()
        || operations.stream().noneMatch(each -> each.output().value().contains(input));
  }

  /** Returns false if an equivalent write was called earlier and is not placed yet. */
  boolean isNext(int operation) {
    Integer before = predecessors.get(operation);
    return before == null || placed.get(before);
  }

  void setPlaced(int operation, boolean isPlaced) {
    placed.set(operation, isPlaced);
  }
}
