/** The client port: TLS, authentication and connection limits. */
@NullMarked
package io.ratiskv.service.grpc;

import org.jspecify.annotations.NullMarked;
