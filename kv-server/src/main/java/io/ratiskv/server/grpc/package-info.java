/** The client port: TLS, limits on connections and memory, and the check of a call's cluster. */
@NullMarked
package io.ratiskv.server.grpc;

import org.jspecify.annotations.NullMarked;
