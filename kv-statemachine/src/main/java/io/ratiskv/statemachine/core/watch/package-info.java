/**
 * The latest changes to the store ({@link io.ratiskv.statemachine.core.watch.ChangeHistory}), and
 * their distribution to watches ({@link io.ratiskv.statemachine.core.watch.WatchedRanges}).
 */
@NullMarked
package io.ratiskv.statemachine.core.watch;

import org.jspecify.annotations.NullMarked;
