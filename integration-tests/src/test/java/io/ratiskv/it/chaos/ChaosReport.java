package io.ratiskv.it.chaos;

import java.util.Map;

/**
 * The result of a run that passed.
 *
 * @param operations the number of successful calls
 * @param calmRate successful calls per second before the first fault
 */
record ChaosReport(
    long operations, long calmRate, Coverage coverage, Map<String, Schedule.Struck> faults) {
  @Override
  public String toString() {
    return String.format(
        "%d operations, %d/s before the faults, %s", operations, calmRate, coverage);
  }
}
