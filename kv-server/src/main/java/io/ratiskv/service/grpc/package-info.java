/** The client port: TLS, limits on connections and memory, and the check of a call's cluster. */
@NullMarked
package io.ratiskv.service.grpc;

import org.jspecify.annotations.NullMarked;
