/** Serves clients' gRPC streams, scans and watches: validation, authorization, quotas, sessions. */
@NullMarked
package io.ratiskv.service.client;

import org.jspecify.annotations.NullMarked;
