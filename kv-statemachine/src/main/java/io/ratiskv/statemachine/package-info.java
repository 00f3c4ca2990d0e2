/**
 * The state machine that Ratis runs. {@link io.ratiskv.statemachine.KvStateMachine} applies entries
 * to the {@linkplain io.ratiskv.statemachine.core core}, and saves it in {@linkplain
 * io.ratiskv.statemachine.snapshot snapshot files} or in a {@linkplain
 * io.ratiskv.statemachine.database database}.
 */
@NullMarked
package io.ratiskv.statemachine;

import org.jspecify.annotations.NullMarked;
