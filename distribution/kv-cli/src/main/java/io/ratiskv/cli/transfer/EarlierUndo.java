package io.ratiskv.cli.transfer;

import io.ratiskv.cli.transfer.KeyStates.State;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Tells the work of an interrupted undo from later writes that happen to have the same result, such
 * as a deposit of the amount that a bad transfer took.
 *
 * <p>An undo stores nothing about itself, but it leaves a pattern: the first {@link UndoSteps} of a
 * group are complete, and the values of each step have one version. If a group still has a damaged
 * key, any key that is back outside that pattern has had another writer. If it has none, the writer
 * does not matter, because the undo writes nothing in that group.
 */
final class EarlierUndo {
  private static final long NOT_COMMITTED = -1;

  /** Release 0.8.0 commits the keys in the order of the file, within these two limits. */
  private static final int FILE_ORDER_KEYS = 250;

  private static final int FILE_ORDER_BYTES = 256 << 10;

  private final UndoPlan plan;
  private final KeyStates states;

  /** The keys that an undo has written. */
  private final BitSet undone = new BitSet();

  private EarlierUndo(UndoPlan plan, KeyStates states) {
    this.plan = plan;
    this.states = states;
  }

  /** Sets the keys that another writer has put back to {@link State#CHANGED_BACK}. */
  static void markOtherWriters(UndoPlan plan, UndoSteps steps, KeyStates states) {
    EarlierUndo earlier = new EarlierUndo(plan, states);
    if (!plan.hasCompactLine()) {
      earlier.recognizeFileOrder();
    }
    steps.forEachGroup(
        group -> {
          if (states.any(group, State.DAMAGED) && states.any(group, State.BACK)) {
            earlier.recognize(steps.of(group));
            Arrays.stream(group)
                .filter(earlier::isUnexplained)
                .forEach(key -> states.set(key, State.CHANGED_BACK));
          }
        });
  }

  private boolean isUnexplained(int key) {
    return states.of(key) == State.BACK && !undone.get(key);
  }

  /** Credits an undo with the leading commits that are complete. */
  private void recognize(List<int[]> commits) {
    for (int[] commit : commits) {
      long version = versionOf(commit);
      if (version == NOT_COMMITTED) {
        return;
      }
      Arrays.stream(commit)
          .filter(key -> isUnexplained(key) && plan.isWritable(key))
          .filter(key -> states.version(key) == version || states.version(key) == 0)
          .forEach(undone::set);
    }
  }

  /**
   * Returns the version that most of the values that are back have, 0 if there are no such values,
   * or {@link #NOT_COMMITTED}.
   */
  private long versionOf(int[] commit) {
    if (states.any(commit, State.DAMAGED)) {
      return NOT_COMMITTED;
    }
    long[] versions =
        Arrays.stream(commit)
            .filter(this::isUnexplained)
            .mapToLong(states::version)
            .filter(version -> version != 0)
            .sorted()
            .toArray();
    if (versions.length == 0) {
      return 0;
    }
    long median = versions[versions.length / 2];
    long shared = Arrays.stream(versions).filter(version -> version == median).count();
    return 2 * shared > versions.length ? median : NOT_COMMITTED;
  }

  /** Recognizes an undo that release 0.8.0 began, whose commits can split any transaction. */
  private void recognizeFileOrder() {
    List<int[]> commits = new ArrayList<>();
    Map<Long, Integer> byVersion = new HashMap<>();
    for (int start = 0; start < plan.keys(); ) {
      int[] commit = fileOrderCommit(start);
      long version = versionOf(commit);
      if (version == NOT_COMMITTED) {
        break;
      }
      if (version != 0) {
        byVersion.putIfAbsent(version, commits.size());
      }
      commits.add(commit);
      start += commit.length;
    }
    // A version that another key has too belongs to a different commit.
    int genuine = commits.size();
    for (int key = 0; key < plan.keys(); key++) {
      Integer position = byVersion.get(states.version(key));
      if (position != null && Arrays.binarySearch(commits.get(position), key) < 0) {
        genuine = Math.min(genuine, position);
      }
    }
    recognize(commits.subList(0, genuine));
    // Only a shared version is evidence. A consumer also deletes keys in the order of the file.
    if (undone.stream().filter(plan::existed).count() < 2) {
      undone.clear();
    }
  }

  private int[] fileOrderCommit(int start) {
    int end = start;
    for (long bytes = 0; end < plan.keys() && end - start < FILE_ORDER_KEYS; end++) {
      bytes +=
          4L * plan.name(end).length + Math.max(0, plan.earlierBytes(end)) + plan.firstBytes(end);
      if (bytes > FILE_ORDER_BYTES && end > start) {
        break;
      }
    }
    return IntStream.range(start, end).toArray();
  }
}
