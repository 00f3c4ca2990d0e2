package io.ratiskv.statemachine.core;

import java.util.ArrayList;
import java.util.List;

/** The actions that may happen next, each with a weight. */
final class SimActions {
  private final SimRun run;
  private final List<Runnable> actions = new ArrayList<>();
  private final List<Integer> ends = new ArrayList<>();
  private int total;

  SimActions(SimRun run) {
    this.run = run;
  }

  SimActions often(int weight, Runnable action) {
    total += weight;
    actions.add(action);
    ends.add(total);
    return this;
  }

  /**
   * Adds an action whose weight is random for each run, so that runs have different fault mixes.
   */
  SimActions sometimes(int weight, Runnable action) {
    return often(weight * run.below(4), action);
  }

  void next() {
    int dice = run.below(total);
    int i = 0;
    while (dice >= ends.get(i)) {
      i++;
    }
    actions.get(i).run();
  }
}
