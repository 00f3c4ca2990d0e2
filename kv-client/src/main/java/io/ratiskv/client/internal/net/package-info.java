/** Connections to servers, over gRPC. Not public API. */
@NullMarked
package io.ratiskv.client.internal.net;

import org.jspecify.annotations.NullMarked;
