/**
 * The replicated state, in plain Java without Ratis, threads or clocks.
 *
 * <p>{@link io.ratiskv.statemachine.core.KvState} applies log entries and returns replies. All
 * replicas apply the same entries in the same order, so they have the same state. {@link
 * io.ratiskv.statemachine.core.KvState#digest()} verifies this.
 *
 * <p>This package builds on {@code map}, {@code decode} and {@code watch}. The packages {@code
 * snapshot} and {@code disk} build on it.
 */
@NullMarked
package io.ratiskv.statemachine.core;

import org.jspecify.annotations.NullMarked;
