/**
 * The data of a server on its disk, and what is checked before Ratis opens it.
 *
 * <p>{@link io.ratiskv.ratis.storage.DataDirectory} makes sure that the folder belongs to this
 * server and that no other process uses it. {@link io.ratiskv.ratis.storage.RaftDirectory} then
 * checks the log, the vote and the snapshots: it removes a last entry that a crash cut short, and
 * refuses any other damage.
 *
 * <p>For servers that aren't running, {@link io.ratiskv.ratis.storage.OfflineData} reads a data
 * folder, {@link io.ratiskv.ratis.storage.BackupFile} writes a backup, and {@link
 * io.ratiskv.ratis.storage.NewCluster} creates the folders of a cluster from either.
 */
@NullMarked
package io.ratiskv.ratis.storage;

import org.jspecify.annotations.NullMarked;
