/**
 * The handler for {@code /kv/} that {@code kv server} plugs into the service's {@code HttpServer}.
 * It is built on the Java client.
 */
@NullMarked
package io.ratiskv.cli.http;

import org.jspecify.annotations.NullMarked;
