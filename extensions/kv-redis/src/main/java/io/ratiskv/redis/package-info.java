/**
 * The Redis port. It uses only the public client API, so it can run in a server or as a sidecar.
 *
 * <p>A one-shot client closes its sending side after its last command. It waits about 0.15 s longer
 * for its replies, or up to 1.4 s if it pauses before it closes that side. At the limit of
 * connections, the port closes the oldest such connection to admit a new one.
 *
 * <p>The heap sets these limits:
 *
 * <ul>
 *   <li>If the buffered commands and replies of all clients, including open {@code MULTI} blocks,
 *       exceed 1/8 of the heap, the port disconnects the client that buffers the most, and logs the
 *       limit.
 *   <li>A command, script or {@code EXEC} fails if the values that it reads or returns exceed 3/8
 *       of the heap. {@code EXISTS}, {@code WATCH} and others that use no values are exempt.
 *   <li>While many large replies of scripts and {@code MULTI} blocks wait for their commit, another
 *       one with a reply above 16 KiB fails and changes nothing.
 *   <li>A reply above 2 MiB may wait for other clients to read theirs. The port then disconnects a
 *       client that reads nothing for 10 s, and after a minute the client with the most unread
 *       replies.
 * </ul>
 */
@NullMarked
package io.ratiskv.redis;

import org.jspecify.annotations.NullMarked;
