package io.ratiskv.server.bootstrap;

import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.protocol.v1.MemberStatuses;
import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.Peer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;

/**
 * Keeps a copy of one server from starting beside its original. The other members cannot tell the
 * two apart, so the copy could win an election and take over their cluster.
 */
public final class CopyCheck {
  private CopyCheck() {}

  /**
   * If this server has new addresses, looks for a server with its id where the other members expect
   * it, which takes up to two seconds. Call it before the ports open, because that address may lead
   * to them too.
   *
   * @param config the settings, with the stored id
   * @param epoch the epoch of the data
   * @throws IllegalArgumentException if the original responds. Neither a rejoin nor a restart may
   *     follow: a copy that retries would get in as soon as its original stops
   */
  public static void run(
      ServerConfig config, long epoch, AddressBook addresses, Security security) {
    Peer former = addresses.former().orElse(null);
    if (former == null) {
      return;
    }
    PeerAdminClient cluster =
        new PeerAdminClient(security.asking()).of(new ClusterIdentity(config.cluster(), epoch));
    Optional<String> original =
        addresses.hasClusterMoved()
            ? findThroughOthers(config, cluster)
            : findAt(former.client(), config.id(), cluster);
    if (original.isPresent()) {
      throw new IllegalArgumentException(
          String.format(
              "%s is a copy of the data of %s, which still runs at %s, and the servers setting leads"
                  + " to its cluster. To move that server, stop it and run 'kv rejoin'. To make a"
                  + " separate cluster, use 'kv restore' or 'kv offline fork-cluster'. The running"
                  + " server may be the outdated one: before you delete either directory, stop it and"
                  + " compare both with 'kv offline inspect'",
              config.data(), config.id(), original.get()));
    }
  }

  private static Optional<String> findAt(String endpoint, String id, PeerAdminClient cluster) {
    try {
      return Optional.of(endpoint).filter(at -> cluster.bootstrapState(at).getServer().equals(id));
    } catch (StatusRuntimeException e) {
      // Nothing is there, or a server of another cluster.
      return Optional.empty();
    }
  }

  /**
   * Asks all other configured servers at once whether they reach a server with this id. The data of
   * a moved cluster does not say where that would be: it has the addresses from before the move.
   */
  private static Optional<String> findThroughOthers(ServerConfig config, PeerAdminClient cluster) {
    // A member that hangs must not delay the replies. After a rejoin, only its address matches.
    List<String> except = new ArrayList<>(ServersSetting.others(config));
    List<Member> others = config.others();
    others.forEach(member -> except.add(member.client().toString()));
    return PeerAdminClient.askOthers(
            config, member -> cluster.memberStatuses(member.client().toString(), except))
        .stream()
        .flatMap(reply -> reply.getMembersList().stream())
        .filter(member -> member.getStatus().getServer().equals(config.id()))
        .map(MemberStatuses.Member::getEndpoint)
        .findFirst();
  }
}
