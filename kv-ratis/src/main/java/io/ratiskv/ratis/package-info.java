/**
 * The types that the service and the Ratis adapter share. The service configures a server with a
 * {@link io.ratiskv.ratis.RaftConfig}, and submits entries through {@link io.ratiskv.ratis.Raft}.
 */
@NullMarked
package io.ratiskv.ratis;

import org.jspecify.annotations.NullMarked;
