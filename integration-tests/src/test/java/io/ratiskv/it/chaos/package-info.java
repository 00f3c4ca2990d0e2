/**
 * Injects random faults while many clients run, and checks their history afterwards.
 *
 * <p>A {@link io.ratiskv.it.chaos.ChaosRun} applies each {@link io.ratiskv.it.chaos.Fault} to a
 * {@link io.ratiskv.it.chaos.ChaosCluster} and verifies the guarantees. {@code ChaosIT} has a few
 * short runs; {@code SoakIT}, on request, runs for a given time.
 */
@NullMarked
package io.ratiskv.it.chaos;

import org.jspecify.annotations.NullMarked;
