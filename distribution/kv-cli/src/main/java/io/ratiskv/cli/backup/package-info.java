/** The commands {@code backup}, {@code restore}, {@code history} and {@code offline}. */
@NullMarked
package io.ratiskv.cli.backup;

import org.jspecify.annotations.NullMarked;
