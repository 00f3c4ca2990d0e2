/** The configuration of one server: its members, directory, ports and timeouts. */
@NullMarked
package io.ratiskv.server.config;

import org.jspecify.annotations.NullMarked;
