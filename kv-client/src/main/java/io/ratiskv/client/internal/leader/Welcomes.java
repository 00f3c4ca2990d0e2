package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.internal.ClientLog;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.Welcome;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads what a server reports about its cluster. */
public final class Welcomes {
  private static final ClientLog LOG = ClientLog.of(Welcomes.class);

  private Welcomes() {}

  static boolean isLeader(Welcome welcome) {
    return welcome.hasLeader() && welcome.getLeader().getServer().equals(welcome.getServer());
  }

  static List<Endpoint> members(Welcome welcome) {
    return welcome.getEndpointsList().stream()
        .map(Welcomes::parse)
        .filter(Objects::nonNull)
        .limit(LeaderFinder.MAX_KNOWN)
        .toList();
  }

  /** Returns the leader's client address, or null if it is unknown or invalid. */
  static @Nullable Endpoint endpoint(Leader leader) {
    return parse(leader.getEndpoint());
  }

  /** Describes a follower's redirect, for error messages. */
  public static String redirect(Leader leader) {
    Endpoint address = endpoint(leader);
    return address == null ? "knows no leader" : "redirects to the leader at " + address;
  }

  private static @Nullable Endpoint parse(String named) {
    try {
      return named.isEmpty() ? null : Endpoint.parse(named);
    } catch (IllegalArgumentException e) {
      LOG.debug("A server named an invalid endpoint", e);
      return null;
    }
  }
}
