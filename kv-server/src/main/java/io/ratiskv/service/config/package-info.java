/** The configuration of one server: its members, directory, ports and timeouts. */
@NullMarked
package io.ratiskv.service.config;

import org.jspecify.annotations.NullMarked;
