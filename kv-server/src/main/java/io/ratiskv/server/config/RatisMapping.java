package io.ratiskv.server.config;

import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.PortTls;
import io.ratiskv.ratis.RaftConfig;
import io.ratiskv.service.security.Security;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts the public configuration types to those of the Ratis adapter. */
public final class RatisMapping {
  private RatisMapping() {}

  /** Returns the part of a server's configuration that its Ratis server needs. */
  public static RaftConfig config(ServerConfig config, Security security) {
    Member.Endpoint admin = config.ratisAdmin();
    PortTls adminTls = security.config().knowsClients() ? security.clients() : null;
    return new RaftConfig(
        peer(config.self()),
        peers(config.members()),
        port(config.peerListener(), security.peers()),
        admin == null ? null : port(admin, adminTls),
        config.electionTimeout(),
        config.snapshots(),
        config.storage(),
        config.segmentBytes());
  }

  private static RaftConfig.Port port(Member.Endpoint endpoint, @Nullable PortTls tls) {
    return new RaftConfig.Port(endpoint.host(), endpoint.port(), tls);
  }

  public static Peer peer(Member member) {
    return new Peer(member.id(), member.client().toString(), member.raft().toString());
  }

  public static List<Peer> peers(List<Member> members) {
    return members.stream().map(RatisMapping::peer).toList();
  }
}
