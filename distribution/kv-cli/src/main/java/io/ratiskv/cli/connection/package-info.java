/** How commands connect to servers: endpoints, TLS options and leader discovery. */
@NullMarked
package io.ratiskv.cli.connection;

import org.jspecify.annotations.NullMarked;
