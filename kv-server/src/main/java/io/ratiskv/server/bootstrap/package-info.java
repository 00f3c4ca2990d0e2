/**
 * Bootstrapping, joining and rejoining a cluster. Start at {@link
 * io.ratiskv.server.bootstrap.FirstStart}.
 */
@NullMarked
package io.ratiskv.server.bootstrap;

import org.jspecify.annotations.NullMarked;
