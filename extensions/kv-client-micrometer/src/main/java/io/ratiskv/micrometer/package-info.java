/** Micrometer timers for the client's calls. */
@NullMarked
package io.ratiskv.micrometer;

import org.jspecify.annotations.NullMarked;
