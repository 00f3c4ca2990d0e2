package io.ratiskv.embedded;

import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.Fatal;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Restarts a member only with the data of the cluster in which it ran. If its directory is gone, a
 * start would create a new, empty cluster under the running application. So the restart fails until
 * the directory is back, or the member can rejoin its cluster.
 *
 * <p>Confined to the member's thread.
 */
final class SameDataStarter implements Supervisor.Starter {
  private final ServerConfig config;
  private final MembershipCalls membership;
  private final Supervisor.Starter starter;

  /** The epoch of the last run; empty before the first one. */
  private Optional<Long> epoch = Optional.empty();

  SameDataStarter(ServerConfig config, MembershipCalls membership, Supervisor.Starter starter) {
    this.config = config;
    this.membership = membership;
    this.starter = starter;
  }

  @Override
  public KvServer start(Fatal fatal, Consumer<String> status) throws IOException {
    if (epoch.isPresent() && !epoch.equals(storedEpoch()) && !canRejoin()) {
      throw new IOException(
          config.data().toAbsolutePath()
              + " no longer has this member's data, or cannot be read, and the member does not"
              + " start empty. It waits until the directory is back or, with autoRejoin, until the"
              + " other members have a leader. To give up the data, restart the application");
    }
    KvServer server = starter.start(fatal, status);
    epoch = storedEpoch().or(() -> Optional.of(server.status().raft().state().clusterEpoch()));
    return server;
  }

  private Optional<Long> storedEpoch() {
    return Incarnation.of(config.data()).map(Incarnation::epoch);
  }

  private boolean canRejoin() {
    return config.autoRejoin()
        && membership.standingOf(config.id()) != MembershipCalls.Standing.UNKNOWN;
  }
}
