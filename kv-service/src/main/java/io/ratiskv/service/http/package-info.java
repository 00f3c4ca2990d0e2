/**
 * The HTTP port: connections, TLS, access control, limits and routes. Start at {@link
 * io.ratiskv.service.http.HttpServer}.
 *
 * <p>Every server, embedded or not, serves the monitoring routes. Requests below {@code /kv/} go to
 * a handler that {@code kv server} plugs in ({@code DataApi}), because that handler uses the Java
 * client, on which this module does not depend.
 */
@NullMarked
package io.ratiskv.service.http;

import org.jspecify.annotations.NullMarked;
