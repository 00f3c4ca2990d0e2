/**
 * The replicated state, in plain Java without Ratis, threads, clocks or files.
 *
 * <p>{@link io.ratiskv.statemachine.core.KvState} applies log entries and returns replies. All
 * replicas apply the same entries in the same order, so they have the same state. {@link
 * io.ratiskv.statemachine.core.KvState#digest()} verifies this.
 */
@NullMarked
package io.ratiskv.statemachine.core;

import org.jspecify.annotations.NullMarked;
