/**
 * Explores schedules of real servers, and checks Raft's invariants on their own state.
 *
 * <p>An agent ({@code Probes}) reports what Ratis does at each {@code Point}. {@code Observer}
 * passes that to {@code Invariants}, and {@code Scheduler} may delay the thread or disturb its
 * message there. {@code Exploration} runs the cluster, and {@code Nemesis} injects the faults,
 * while {@code Administrator} changes the members. {@code Liveness} checks each recovery.
 */
package io.ratiskv.it.raft;
