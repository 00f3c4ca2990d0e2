/**
 * The commands {@code server}, {@code rejoin} and {@code redis}, with their options, logging and
 * shutdown.
 */
@NullMarked
package io.ratiskv.cli.server;

import org.jspecify.annotations.NullMarked;
