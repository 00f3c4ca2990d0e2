package io.ratiskv.service.bootstrap;

import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.service.security.Security;
import java.io.IOException;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;

/**
 * Keeps a copy of one server from starting beside its original. The other members cannot tell the
 * two apart, so the copy could win an election and take over their cluster.
 */
public final class CopyCheck {
  private CopyCheck() {}

  /**
   * If only this server has new addresses, asks who is at its stored ones, which takes up to two
   * seconds. Call it before the ports open, because the stored addresses may lead to them too.
   *
   * @throws IOException if the original responds. The data is not lost, so no rejoin may follow
   */
  public static void run(
      ServerConfig config, Incarnation own, AddressBook addresses, Security security)
      throws IOException {
    Peer former = addresses.leftBehind().orElse(null);
    if (former == null) {
      return;
    }
    PeerAdminClient cluster =
        new PeerAdminClient(security.asking())
            .of(new ClusterIdentity(config.cluster(), own.epoch()));
    String responder;
    try {
      responder = cluster.bootstrapState(former.client()).getServer();
    } catch (StatusRuntimeException e) {
      // Nothing is there, or a server of another cluster.
      return;
    }
    if (responder.equals(former.id())) {
      throw new IOException(
          String.format(
              "%s is a copy of the data of %s, which still runs at %s, and the servers setting leads"
                  + " to its cluster. To move that server, stop it and run 'kv rejoin'. To make a"
                  + " separate cluster, use 'kv restore' or 'kv offline fork-cluster'",
              config.data(), former.id(), former.client()));
    }
  }
}
