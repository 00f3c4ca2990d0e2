/** The commands {@code backup}, {@code restore} and {@code offline}. */
@NullMarked
package io.ratiskv.cli.backup;

import org.jspecify.annotations.NullMarked;
