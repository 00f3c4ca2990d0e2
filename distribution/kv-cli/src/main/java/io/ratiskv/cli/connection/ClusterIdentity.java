package io.ratiskv.cli.connection;

import io.ratiskv.client.ServerStatus;

/**
 * The cluster that a server belongs to. An address that one server names may lead to another
 * cluster from here, so a command uses it only if the server there has the same identity.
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
