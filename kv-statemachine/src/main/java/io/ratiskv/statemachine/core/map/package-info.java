/**
 * Keys, values, and the ordered map that holds them: {@link
 * io.ratiskv.statemachine.core.map.Values}. The memory engine implements it with a {@link
 * io.ratiskv.statemachine.core.map.RadixTree}.
 */
@NullMarked
package io.ratiskv.statemachine.core.map;

import org.jspecify.annotations.NullMarked;
