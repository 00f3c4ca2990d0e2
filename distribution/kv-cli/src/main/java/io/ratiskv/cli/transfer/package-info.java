/** The commands {@code export}, {@code import} and {@code undo}, and their file formats. */
@NullMarked
package io.ratiskv.cli.transfer;

import org.jspecify.annotations.NullMarked;
