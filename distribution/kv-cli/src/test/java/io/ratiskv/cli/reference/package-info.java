/** Generates the settings reference and the command reference from the picocli options. */
@NullMarked
package io.ratiskv.cli.reference;

import org.jspecify.annotations.NullMarked;
