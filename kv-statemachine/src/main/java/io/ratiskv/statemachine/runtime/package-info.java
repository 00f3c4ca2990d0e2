/**
 * Threads and files, for all server modules: background tasks whose failure halts the server,
 * durable and paced writes, and the shares of file descriptors.
 */
@NullMarked
package io.ratiskv.statemachine.runtime;

import org.jspecify.annotations.NullMarked;
