/** The command {@code undo}, which reverts the changes that {@code kv history} has listed. */
@NullMarked
package io.ratiskv.cli.undo;

import org.jspecify.annotations.NullMarked;
