/** Exports Ratis's metrics to Prometheus. */
@NullMarked
package io.ratiskv.ratis.metrics;

import org.jspecify.annotations.NullMarked;
