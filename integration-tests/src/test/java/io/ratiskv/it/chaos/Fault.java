package io.ratiskv.it.chaos;

import java.util.Random;

/**
 * One kind of fault. A run injects one at a time: {@link #strike}, and after a while {@link #heal},
 * on the same thread. Because faults do not overlap, the schedule identifies the cause of a
 * failure.
 */
interface Fault {
  /** Returns the name for the schedule and the counters, such as {@code isolate-leader}. */
  String name();

  /**
   * Injects the fault. Choices depend only on {@code random}, as far as the cluster's state allows.
   *
   * @return the affected servers, for the schedule; empty if there was no suitable server
   */
  String strike(Random random) throws Exception;

  /**
   * Undoes the fault, and returns once the servers are running and reach each other, though not
   * necessarily with a leader. Does nothing if the fault was not injected.
   *
   * @return whether an effect was observed, such as a new leader or a message held back
   */
  boolean heal() throws Exception;
}
