/**
 * Snapshot files, and the log that they make unnecessary. {@link
 * io.ratiskv.statemachine.snapshot.SnapshotFiles} writes and restores the snapshots of the memory
 * engine, and {@link io.ratiskv.statemachine.snapshot.LogRetention} keeps the entries that others
 * still need.
 */
@NullMarked
package io.ratiskv.statemachine.snapshot;

import org.jspecify.annotations.NullMarked;
