/**
 * The snapshot format, which both engines and backups use. {@link
 * io.ratiskv.statemachine.core.snapshot.SnapshotWriter} writes it, and {@link
 * io.ratiskv.statemachine.core.snapshot.SnapshotReader} reads and verifies it.
 */
@NullMarked
package io.ratiskv.statemachine.core.snapshot;

import org.jspecify.annotations.NullMarked;
