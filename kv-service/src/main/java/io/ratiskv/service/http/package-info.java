/**
 * The HTTP port: connections, TLS, access control, limits and routes. Start at {@link
 * io.ratiskv.service.http.HttpServer}.
 *
 * <p>Every server, embedded or not, serves the monitoring routes. {@code kv server} also enables
 * {@link io.ratiskv.service.http.DataApi} for {@code /kv/}, which calls the cluster through the
 * Java client. No other package of the service uses the client.
 */
@NullMarked
package io.ratiskv.service.http;

import org.jspecify.annotations.NullMarked;
