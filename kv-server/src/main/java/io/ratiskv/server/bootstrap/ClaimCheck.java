package io.ratiskv.server.bootstrap;

import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.ratis.ConnectionFailures;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.server.FormerCluster;
import io.ratiskv.ratis.server.FormerCluster.Verdict;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies a Raft message that treats this server as a member of another cluster. The message alone
 * proves nothing: it may come from an unrelated cluster, or from a deposed leader. So the sender is
 * asked for its cluster's name and for the members, which it returns only while it has a quorum.
 *
 * <p>Not thread-safe.
 */
final class ClaimCheck {
  private static final Logger LOG = LoggerFactory.getLogger(ClaimCheck.class);

  private final ServerConfig config;
  private final PeerAdminClient peers;
  private String lastWarning = "";

  /** Creates a check for one server. {@code config} has its configured id, not a rejoin id. */
  ClaimCheck(ServerConfig config, PeerAdminClient peers) {
    this.config = config;
    this.peers = peers;
  }

  /** Verifies the claim with its sender. Blocks for a few seconds if there is no response. */
  Verdict verify(FormerCluster claim) {
    Peer sender =
        claim.members().stream()
            .filter(member -> member.id().equals(claim.sender()))
            .findAny()
            .orElse(null);
    if (sender == null) {
      return Verdict.UNKNOWN;
    }
    String endpoint;
    try {
      endpoint = Member.Endpoint.parse(sender.client()).toString();
    } catch (IllegalArgumentException e) {
      return warn(Verdict.REFUTED, sender, "it has no valid client address");
    }
    try {
      String cluster = peers.bootstrapState(endpoint).getCluster();
      if (!cluster.equals(config.cluster())) {
        return warn(Verdict.REFUTED, sender, "it belongs to the cluster " + cluster);
      }
      MemberList list = peers.members(endpoint);
      if (!claim.isOf(cluster, list.getEpoch())) {
        return warn(Verdict.UNKNOWN, sender, "another cluster responds at its client address");
      }
      return list.getMembersList().stream()
              .anyMatch(member -> ServersSetting.mayBeOwn(config, member.getServer()))
          ? Verdict.CONFIRMED
          : warn(Verdict.REFUTED, sender, "its cluster does not list this server");
    } catch (StatusRuntimeException e) {
      return warn(
          Verdict.UNKNOWN, sender, "it does not confirm that: " + ConnectionFailures.reason(e));
    }
  }

  private Verdict warn(Verdict verdict, Peer sender, String why) {
    String warning =
        "%s treats %s as a member of another cluster, but %s".formatted(sender, config.id(), why);
    if (!warning.equals(lastWarning)) {
      lastWarning = warning;
      LOG.warn("{}", warning);
    }
    return verdict;
  }
}
