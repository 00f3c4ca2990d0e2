/** Tests of compatibility with earlier releases, against the files that each release left. */
@NullMarked
package io.ratiskv.it.compatibility;

import org.jspecify.annotations.NullMarked;
