/**
 * A server's data on disk, and the checks that run before Ratis opens it.
 *
 * <p>{@link io.ratiskv.ratis.storage.DataDirectory} makes sure that the directory belongs to this
 * server and that no other process uses it. {@link io.ratiskv.ratis.storage.RaftDirectory} then
 * checks the log, the vote and the snapshots: it removes a torn last entry, and rejects any other
 * corruption.
 *
 * <p>For servers that aren't running, {@link io.ratiskv.ratis.storage.OfflineData} reads a data
 * directory, {@link io.ratiskv.ratis.storage.BackupFile} writes a backup, and {@link
 * io.ratiskv.ratis.storage.NewCluster} creates the data directories of a cluster from either.
 */
@NullMarked
package io.ratiskv.ratis.storage;

import org.jspecify.annotations.NullMarked;
