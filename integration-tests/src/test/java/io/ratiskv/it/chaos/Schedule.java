package io.ratiskv.it.chaos;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Injects faults in shuffled rounds, each fault once per round, and records their effects. Not
 * thread-safe.
 */
final class Schedule {
  private static final Logger LOG = LoggerFactory.getLogger(Schedule.class);
  private static final int MIN_HOLD_MILLIS = 200;
  private static final int MAX_HOLD_MILLIS = 2200;
  private static final int MIN_CALM_MILLIS = 100;
  private static final int MAX_CALM_MILLIS = 600;

  private final List<Fault> faults;
  private final Random random;
  private final Deque<Fault> deck = new ArrayDeque<>();
  private final List<String> lines = new ArrayList<>();
  private final Map<String, Struck> struck = new TreeMap<>();
  private final long beginNanos = System.nanoTime();

  /**
   * The counters of one fault, for one or more runs.
   *
   * @param times how often it was injected
   * @param effective how often an effect was observed
   */
  record Struck(int times, int effective) {
    Struck plus(Struck other) {
      return new Struck(times + other.times, effective + other.effective);
    }

    @Override
    public String toString() {
      return effective + " of " + times;
    }
  }

  Schedule(List<Fault> faults, long seed) {
    this.faults = faults;
    this.random = new Random(seed);
  }

  /** Injects the next fault, holds it for a while, heals it, and pauses briefly. */
  void step() throws Exception {
    if (deck.isEmpty()) {
      List<Fault> shuffled = new ArrayList<>(faults);
      Collections.shuffle(shuffled, random);
      deck.addAll(shuffled);
    }
    Fault fault = deck.remove();
    Random choices = new Random(random.nextLong());
    int hold = MIN_HOLD_MILLIS + random.nextInt(MAX_HOLD_MILLIS - MIN_HOLD_MILLIS);
    int calm = MIN_CALM_MILLIS + random.nextInt(MAX_CALM_MILLIS - MIN_CALM_MILLIS);
    note(fault, "strikes", "");
    boolean effective;
    try {
      note(fault, "has struck", fault.strike(choices));
      Pause.millis(hold);
    } finally {
      effective = fault.heal();
    }
    note(fault, "healed", effective ? "with effect" : "no effect seen");
    struck.merge(fault.name(), new Struck(1, effective ? 1 : 0), Struck::plus);
    Pause.millis(calm);
  }

  private void note(Fault fault, String what, String detail) {
    long millis = (System.nanoTime() - beginNanos) / 1_000_000;
    String line = millis + " ms: " + fault.name() + " " + what + " " + detail;
    LOG.warn(line);
    lines.add(line);
  }

  /** Returns whether each fault has been injected at least once. */
  boolean hasInjectedAll() {
    return struck.size() == faults.size();
  }

  /** Returns the number of complete rounds. */
  int rounds() {
    return struck.values().stream().mapToInt(Struck::times).sum() / faults.size();
  }

  /** Returns a human-readable timeline of the faults. */
  List<String> lines() {
    return List.copyOf(lines);
  }

  Map<String, Struck> struck() {
    return new TreeMap<>(struck);
  }
}
