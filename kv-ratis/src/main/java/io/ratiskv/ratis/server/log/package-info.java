/**
 * Workarounds between Ratis's log and the state machine: for truncations, for entries that are not
 * applied yet, and for the thread that applies them.
 */
@NullMarked
package io.ratiskv.ratis.server.log;

import org.jspecify.annotations.NullMarked;
