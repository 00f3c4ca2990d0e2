/**
 * Bootstrapping, joining and rejoining a cluster. Start at {@link
 * io.ratiskv.service.bootstrap.FirstStart}.
 */
@NullMarked
package io.ratiskv.service.bootstrap;

import org.jspecify.annotations.NullMarked;
