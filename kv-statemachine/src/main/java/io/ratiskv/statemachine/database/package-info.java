/**
 * The database directory of the disk engine. {@link io.ratiskv.statemachine.database.DiskSnapshots}
 * stores each snapshot in the database, imports snapshot files, and manages the disk space.
 */
@NullMarked
package io.ratiskv.statemachine.database;

import org.jspecify.annotations.NullMarked;
