package io.ratiskv.it.check;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The result of all checks of a history.
 *
 * @param problems the violations and the undecided keys; empty if the history is correct
 * @param evidence all operations on the keys of the first problem, as text that {@code
 *     HistoryReplayTest} reads; empty if the history is correct
 */
public record HistoryReport(List<String> problems, String evidence) {
  /**
   * Checks a history.
   *
   * @param isAppendOnly selects the keys for the {@link AppendChecker}; the others need a search
   */
  public static HistoryReport of(List<Operation> history, Predicate<String> isAppendOnly) {
    return of(history, isAppendOnly, LinearizabilityChecker::check);
  }

  static HistoryReport of(
      List<Operation> history,
      Predicate<String> isAppendOnly,
      Function<List<Operation>, Verdict> search) {
    List<Problem> found = new ArrayList<>();
    List<Problem> undecided = new ArrayList<>();
    Map<String, List<Operation>> searched =
        select(history, isAppendOnly.negate()).stream()
            .collect(groupingBy(Operation::key, TreeMap::new, toList()));
    for (var key : searched.entrySet()) {
      Verdict verdict = search.apply(key.getValue());
      Problem problem = new Problem(verdict.toString(), Set.of(key.getKey()));
      if (verdict.kind() == Verdict.Kind.NOT_LINEARIZABLE) {
        found.add(problem);
        break;
      } else if (verdict.kind() == Verdict.Kind.UNKNOWN) {
        undecided.add(problem);
      }
    }
    AppendChecker.check(select(history, isAppendOnly)).forEach(each -> found.add(Problem.of(each)));
    VersionOrder.check(history).forEach(each -> found.add(Problem.of(each)));
    found.addAll(undecided);
    return new HistoryReport(
        found.stream().map(Problem::text).toList(),
        found.isEmpty() ? "" : print(select(history, found.get(0).keys()::contains)));
  }

  private static List<Operation> select(List<Operation> history, Predicate<String> keys) {
    return history.stream().filter(operation -> keys.test(operation.key())).toList();
  }

  private static String print(List<Operation> operations) {
    return "To check these operations again, save this output and run"
        + " HistoryReplayTest with -Dhistory=FILE:\n"
        + operations.stream().map(each -> HistoryFile.encode(each) + "\n").collect(joining());
  }

  private record Problem(String text, Set<String> keys) {
    static Problem of(Violation violation) {
      Set<String> keys = new HashSet<>(Set.of(violation.key()));
      violation.operations().forEach(operation -> keys.add(operation.key()));
      return new Problem(violation.toString(), keys);
    }
  }
}
