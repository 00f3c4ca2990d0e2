/** Each server's metrics registry, and its export in the Prometheus text format. */
@NullMarked
package io.ratiskv.service.metrics;

import org.jspecify.annotations.NullMarked;
