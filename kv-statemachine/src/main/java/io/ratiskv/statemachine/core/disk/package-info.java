/**
 * The disk engine: recent changes on the heap, in front of a database that holds the last snapshot.
 * Start at {@link io.ratiskv.statemachine.core.disk.DiskState}.
 */
@NullMarked
package io.ratiskv.statemachine.core.disk;

import org.jspecify.annotations.NullMarked;
