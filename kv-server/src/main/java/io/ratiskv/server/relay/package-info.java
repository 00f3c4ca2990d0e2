/** Relays calls from a follower to the leader, for clients that cannot reach the leader. */
@NullMarked
package io.ratiskv.server.relay;

import org.jspecify.annotations.NullMarked;
