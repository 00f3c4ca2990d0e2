/** The cluster administration commands: {@code status}, {@code member} and {@code snapshot}. */
@NullMarked
package io.ratiskv.cli.cluster;

import org.jspecify.annotations.NullMarked;
