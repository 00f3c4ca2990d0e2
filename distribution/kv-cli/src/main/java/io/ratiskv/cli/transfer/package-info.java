/** The commands {@code kv export} and {@code kv import}, and the file formats that they handle. */
@NullMarked
package io.ratiskv.cli.transfer;

import org.jspecify.annotations.NullMarked;
