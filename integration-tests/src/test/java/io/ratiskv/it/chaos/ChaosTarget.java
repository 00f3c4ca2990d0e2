package io.ratiskv.it.chaos;

/** Creates clusters of one kind, a new one for each run. */
interface ChaosTarget {
  /** Returns the name for progress messages, such as {@code in-jvm-5}. */
  String name();

  /** Starts a cluster, and returns once it has elected a leader. */
  ChaosCluster start() throws Exception;
}
