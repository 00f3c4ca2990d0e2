package io.ratiskv.server.bootstrap;

import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.Security;

/**
 * Keeps a server from starting beside a peer that cannot apply its log entries. Its first entry as
 * the leader would stop that peer.
 */
public final class PeerReleaseCheck {
  private PeerReleaseCheck() {}

  /**
   * Asks the configured servers for their feature levels. One that does not respond counts as
   * upgraded, and may delay the start by two seconds.
   *
   * @throws IllegalArgumentException if one runs a release that is too old
   */
  public static void run(ServerConfig config, BootstrapState self, Security security) {
    PeerAdminClient cluster =
        new PeerAdminClient(security.asking())
            .of(new ClusterIdentity(self.getCluster(), self.getEpoch()));
    for (Member member : config.members()) {
      int level =
          member.equals(config.self()) ? 0 : cluster.featureLevel(member.client().toString());
      if (level > 0 && level < FeatureLevel.PREVIOUS) {
        throw new IllegalArgumentException(
            "%s at %s runs a release before 0.10.0. Either stop all servers and upgrade them together, or first upgrade them one at a time to 0.14.0"
                .formatted(member.id(), member.client()));
      }
    }
  }
}
