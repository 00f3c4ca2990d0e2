/**
 * Replicates entries. A leader tracks each follower in a {@link
 * io.ratiskv.ratis.server.replication.PeerLink}; a follower handles its requests through {@link
 * io.ratiskv.ratis.server.replication.OrderedRequests}.
 */
@NullMarked
package io.ratiskv.ratis.server.replication;

import org.jspecify.annotations.NullMarked;
