/** The commands {@code export} and {@code import}, and their file formats. */
@NullMarked
package io.ratiskv.cli.transfer;

import org.jspecify.annotations.NullMarked;
