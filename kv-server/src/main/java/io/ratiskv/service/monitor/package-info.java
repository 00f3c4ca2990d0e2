/**
 * A server's status, readiness and metrics.
 *
 * <p>{@link io.ratiskv.service.monitor.HttpData} and its request and response types are here, and
 * not in {@code http}, because the released {@code KvServer.serve} refers to them.
 */
@NullMarked
package io.ratiskv.service.monitor;

import org.jspecify.annotations.NullMarked;
