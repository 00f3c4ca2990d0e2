package io.ratiskv.server.bootstrap;

import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.AccessRules;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Keeps a server that has client certificates but no access rules out of a cluster that restricts
 * its clients. As the leader, it would give every client all keys. Only an embedded member can be
 * configured like that; for any other server, the checks do nothing.
 */
final class RulesCheck {
  /** How long a member waits for further replies. A hung peer must not delay its restart. */
  private static final Duration RESTART_WAIT = Duration.ofMillis(250);

  private RulesCheck() {}

  /**
   * Checks a peer that waits to create the cluster, and so has no status yet.
   *
   * @throws IllegalArgumentException if the peer restricts its clients
   */
  static void run(ServerConfig config, BootstrapState peer) {
    if (lacksRules(config) && peer.hasRulesDigest()) {
      requireOpen(config, peer.getServer(), peer.getRulesDigest());
    }
  }

  /**
   * Checks the configured servers that run in this epoch. Waits for four seconds if none responds.
   * Otherwise a member hardly waits for silent ones, and a server that joins waits for two seconds.
   *
   * @param needsReply whether this server has yet to join. A member must restart while its peers
   *     are down
   * @throws IllegalArgumentException if one restricts its clients. No restart may follow: a member
   *     that retries would get in as soon as that server stops
   * @throws IOException if a reply is needed, and no server responds
   */
  static void run(ServerConfig config, PeerAdminClient peers, long epoch, boolean needsReply)
      throws IOException {
    if (!lacksRules(config)) {
      return;
    }
    PeerAdminClient cluster = peers.of(new ClusterIdentity(config.cluster(), epoch));
    List<ServerStatus> replies =
        PeerAdminClient.askOthersPatiently(
            config,
            needsReply ? PeerAdminClient.ALL_REPLIES : RESTART_WAIT,
            server -> cluster.status(server.client().toString()));
    if (replies.isEmpty() && needsReply) {
      throw new IOException(
          config.id()
              + " cannot join yet: none of the configured members responds, so it cannot check that"
              + " the cluster has no access rules");
    }
    for (ServerStatus reply : replies) {
      if (reply.getRulesDigestsCount() > 0) {
        requireOpen(config, reply.getServer(), reply.getRulesDigestsList().getLast());
      }
    }
  }

  private static boolean lacksRules(ServerConfig config) {
    return config.security().knowsClients() && config.security().rules() == null;
  }

  private static void requireOpen(ServerConfig config, String server, long digest) {
    if (digest != AccessRules.OPEN.digest()) {
      throw new IllegalArgumentException(
          String.format(
              "the server %s has access rules, but %s is an embedded member, which would let every"
                  + " client use all keys. Run 'kv server' with the same rules instead of this"
                  + " member, and connect the application as a client",
              server, config.id()));
    }
  }
}
