/**
 * Installs the workarounds in Ratis's gRPC transport. {@link
 * io.ratiskv.ratis.server.transport.PeerRpcType} creates it, and {@link
 * io.ratiskv.ratis.server.transport.RaftPorts} adds the checks of incoming calls.
 */
@NullMarked
package io.ratiskv.ratis.server.transport;

import org.jspecify.annotations.NullMarked;
