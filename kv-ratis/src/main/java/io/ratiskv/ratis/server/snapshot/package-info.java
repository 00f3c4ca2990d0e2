/**
 * Transfers snapshots: a leader sends {@link io.ratiskv.ratis.server.snapshot.SnapshotRequests},
 * and a follower passes them to its {@link io.ratiskv.ratis.server.snapshot.SnapshotInstaller}.
 */
@NullMarked
package io.ratiskv.ratis.server.snapshot;

import org.jspecify.annotations.NullMarked;
