package io.ratiskv.it.check;

import io.ratiskv.it.check.Operation.Status;
import io.ratiskv.it.check.TransactionHistory.Answer;
import io.ratiskv.it.check.TransactionHistory.Attempt;
import io.ratiskv.it.check.TransactionHistory.Cell;
import io.ratiskv.it.check.TransactionHistory.Commit;
import io.ratiskv.it.check.TransactionHistory.Event;
import io.ratiskv.it.check.TransactionHistory.Read;
import io.ratiskv.it.check.TransactionHistory.Seen;
import io.ratiskv.it.check.TransactionHistory.Snapshot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.TreeMap;

/**
 * Checks that multi-key transactions are strictly serializable: they took effect in one order that
 * agrees with real time and with all results.
 *
 * <p>No search is needed, because the versions give the order. Each transaction puts a unique key,
 * its mark, whether or not its conditions held. One final read of all keys therefore shows which
 * transactions took effect and at which versions, including those with an unknown outcome. Then:
 *
 * <ul>
 *   <li>every acknowledged transaction must have left its mark, and no failed one;
 *   <li>replaying them in version order on a sequential store must give the same results;
 *   <li>each read, and all gets, scans and counts of a snapshot, must show the keys as of one
 *       version;
 *   <li>so must all reads of an attempt of {@code transact}: if it has committed, as of the version
 *       before its own;
 *   <li>no event may be ordered before one that had returned when it was called. A read gets its
 *       earliest possible position, which constrains later events the least.
 * </ul>
 *
 * <p>The check is exact: if it rejects a history, no correct store with this version order could
 * have produced it.
 */
public final class TransactionChecker {
  private final Read last;
  private final ReferenceStore store = new ReferenceStore();
  private final NavigableMap<Long, Commit> order = new TreeMap<>();
  private final List<String> found = new ArrayList<>();

  /** An event and the store's version right after it. */
  private record Placed(Event event, long version) {}

  private TransactionChecker(Read last) {
    this.last = last;
  }

  /**
   * Checks a history.
   *
   * @param history ends with a read of all keys, called after all other events had completed
   * @return the problems found
   */
  public static List<String> check(List<Event> history) {
    if (history.isEmpty() || !(history.getLast() instanceof Read last)) {
      throw new IllegalArgumentException("the history does not end with a read");
    }
    TransactionChecker checker = new TransactionChecker(last);
    checker.findOrder(history);
    checker.replay();
    checker.checkTime(history);
    return checker.found;
  }

  private void findOrder(List<Event> history) {
    for (Event event : history) {
      if (!(event instanceof Commit commit)) {
        continue;
      }
      Cell mark = last.cells().get(commit.mark());
      if (mark == null) {
        if (commit.status() == Status.OK) {
          found.add("acknowledged and lost: " + commit);
        }
        continue;
      }
      if (commit.status() == Status.FAIL) {
        found.add("failed and took effect: " + commit);
      }
      Commit other = order.put(mark.version(), commit);
      if (other != null) {
        found.add("one version for two: " + other + "\n    " + commit);
      }
    }
  }

  private void replay() {
    order.forEach((version, commit) -> {
      Answer right = store.execute(commit.parts(), version);
      if (commit.answer() != null && !commit.answer().equals(right)) {
        found.add("the right answer is " + right + ": " + commit);
      }
    });
  }

  private void checkTime(List<Event> history) {
    PriorityQueue<Placed> inFlight =
        new PriorityQueue<>(Comparator.comparingLong(placed -> placed.event().returnNanos()));
    Placed latest = new Placed(last, 0);
    List<Event> byCall = new ArrayList<>(history);
    byCall.sort(Comparator.comparingLong(Event::callNanos));
    for (Event called : byCall) {
      while (!inFlight.isEmpty() && inFlight.element().event().returnNanos() < called.callNanos()) {
        Placed returned = inFlight.remove();
        latest = returned.version() > latest.version() ? returned : latest;
      }
      if (called instanceof Read read) {
        inFlight.add(
            new Placed(read, place(read, List.of(new Seen(read.prefix(), read.cells())), latest)));
      } else if (called instanceof Snapshot snapshot) {
        inFlight.add(new Placed(snapshot, place(snapshot, snapshot.seen(), latest)));
      } else if (called instanceof Attempt attempt) {
        inFlight.add(new Placed(attempt, place(attempt, attempt.seen(), latest)));
        Cell mark = last.cells().get(attempt.mark());
        if (mark != null && !matches(attempt.seen(), mark.version() - 1)) {
          found.add("committed although its reads had changed: " + attempt);
        }
      } else if (called instanceof Commit commit && last.cells().containsKey(commit.mark())) {
        long version = last.cells().get(commit.mark()).version();
        if (version <= latest.version()) {
          found.add("came before what had returned: " + commit + "\n    " + latest);
        }
        inFlight.add(new Placed(commit, version));
      }
    }
  }

  /** Returns the first version, not before {@code latest}, at which the store matches the read. */
  private long place(Event read, List<Seen> seen, Placed latest) {
    long version = latest.version();
    while (!matches(seen, version) || !countsMatch(read, version)) {
      Long next = order.higherKey(version);
      if (next == null) {
        found.add(
            "not how the keys were at any time from the second on: " + read + "\n    " + latest);
        return latest.version();
      }
      version = next;
    }
    return version;
  }

  private boolean countsMatch(Event read, long version) {
    return !(read instanceof Snapshot snapshot)
        || snapshot.counts().stream()
            .allMatch(count -> store.at(version, count.getKey()).size() == count.getValue());
  }

  private boolean matches(List<Seen> seen, long version) {
    return seen.stream().allMatch(each -> store.at(version, each.prefix()).equals(each.cells()));
  }
}
