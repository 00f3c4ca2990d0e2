/**
 * The client's implementation. This package holds its error types. Neither it nor its subpackages
 * are part of the API, and they may change in any release.
 *
 * <p>The layers, from top to bottom: {@code engine} batches and retries calls; {@code stream}
 * retries scans and watches; {@code leader} finds the leader; {@code net} wraps gRPC. Each layer
 * depends only on those below it, and none depends on the API.
 */
@NullMarked
package io.ratiskv.client.internal;

import org.jspecify.annotations.NullMarked;
