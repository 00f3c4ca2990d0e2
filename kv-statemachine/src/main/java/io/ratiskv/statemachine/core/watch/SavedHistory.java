package io.ratiskv.statemachine.core.watch;

import io.ratiskv.statemachine.core.watch.ChangeHistory.Change;
import java.util.List;

/**
 * The contents of a {@link ChangeHistory}.
 *
 * @param start the version at which it began
 * @param since it has every change after this version
 * @param version it has every change up to this version
 * @param evicted the prefixes of the changes between {@code start} and {@code since}
 */
record SavedHistory(
    long start, long since, long version, EvictedPrefixes evicted, List<Change> changes) {}
