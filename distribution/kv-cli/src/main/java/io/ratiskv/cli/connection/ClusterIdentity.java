package io.ratiskv.cli.connection;

import io.ratiskv.client.ServerStatus;

/**
 * The cluster that a server belongs to. An address advertised by a server may lead to another
 * cluster when used from this host, so commands follow it only if the identity there matches.
 *
 * @param epoch 0 while the server has no state
 */
public record ClusterIdentity(String name, long epoch) {
  public static ClusterIdentity of(ServerStatus status) {
    return new ClusterIdentity(status.cluster(), status.epoch());
  }

  @Override
  public String toString() {
    return "cluster " + name + " with epoch " + Long.toUnsignedString(epoch);
  }
}
