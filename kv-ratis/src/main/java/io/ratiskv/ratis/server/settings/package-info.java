/**
 * Ratis's settings ({@link io.ratiskv.ratis.server.settings.RaftSettings}), and the {@link
 * io.ratiskv.ratis.server.settings.Timeouts} that follow from the election timeout.
 */
@NullMarked
package io.ratiskv.ratis.server.settings;

import org.jspecify.annotations.NullMarked;
