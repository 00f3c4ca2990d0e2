/**
 * What the disk engine needs from a {@link io.ratiskv.statemachine.core.database.Database}. The
 * module {@code kv-rocksdb} implements it.
 */
@NullMarked
package io.ratiskv.statemachine.core.database;

import org.jspecify.annotations.NullMarked;
