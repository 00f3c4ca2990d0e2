/**
 * The HTTP port: connections, TLS, access control, limits and routes. Start at {@link
 * io.ratiskv.server.http.HttpServer}.
 *
 * <p>Every server, embedded or not, serves the monitoring routes. {@code kv server} also enables
 * {@link io.ratiskv.server.http.DataApi} for {@code /kv/}, which calls the cluster through the Java
 * client. No other package of the server uses the client.
 *
 * <p>Memory limits three things:
 *
 * <ul>
 *   <li>Reads ({@code ReadMemory}): one get or listing of keys at a time for each 16 MiB of heap,
 *       and one listing with values for each 256 MiB, but always at least one. Further reads wait.
 *   <li>Uploads ({@code UploadMemory}): bodies above 1/1024 of the heap may together take 1/16 of
 *       it. Up to 64 further uploads wait, and do not count among the 64 requests. Any more get
 *       503.
 *   <li>Unread responses above 64 KiB: a quarter of the direct memory. Beyond that, a request for
 *       another such response gets 503.
 * </ul>
 */
@NullMarked
package io.ratiskv.server.http;

import org.jspecify.annotations.NullMarked;
