/** The commands that find what fills the store, what loads it, and who holds a lock. */
@NullMarked
package io.ratiskv.cli.diagnose;

import org.jspecify.annotations.NullMarked;
