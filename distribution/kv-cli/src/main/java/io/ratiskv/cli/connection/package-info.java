/** How commands reach servers: which, with which certificates, and who leads. */
@NullMarked
package io.ratiskv.cli.connection;

import org.jspecify.annotations.NullMarked;
