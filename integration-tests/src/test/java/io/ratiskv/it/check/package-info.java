/**
 * Histories of client calls, and checkers that decide whether an atomic store could have produced
 * them.
 *
 * <p>{@link io.ratiskv.it.check.History} records the operations. Two checkers examine each key
 * separately, because a history is linearizable if each key's part is. {@link
 * io.ratiskv.it.check.LinearizabilityChecker} accepts all single-key operations and searches for an
 * order. {@link io.ratiskv.it.check.AppendChecker} accepts only gets and appends of unique {@link
 * io.ratiskv.it.check.Token tokens}, needs no search, and classifies each violation. {@link
 * io.ratiskv.it.check.VersionOrder} checks versions across all keys.
 *
 * <p>{@link io.ratiskv.it.check.TransactionHistory} records transactions and multi-key reads, and
 * {@link io.ratiskv.it.check.TransactionChecker} checks them.
 */
@NullMarked
package io.ratiskv.it.check;

import org.jspecify.annotations.NullMarked;
