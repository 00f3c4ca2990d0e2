/** A released exception type. The data directory is implemented in {@code kv-ratis}. */
@NullMarked
package io.ratiskv.service.storage;

import org.jspecify.annotations.NullMarked;
