/** The configuration of one server: its members, directories, limits and certificates. */
@NullMarked
package io.ratiskv.service.config;

import org.jspecify.annotations.NullMarked;
