package io.ratiskv.server.bootstrap;

import io.ratiskv.ratis.MemberNames;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.RatisMapping;
import io.ratiskv.server.config.ServerConfig;
import java.util.ArrayList;
import java.util.List;

/** Compares a server's {@code id} and {@code servers} settings with its data and its cluster. */
public final class ServersSetting {
  private ServersSetting() {}

  /**
   * Returns the identity that the data directory must have: the stored one, if it is this server's.
   * A server of a new cluster takes the id under which its peers list it.
   */
  public static ServerIdentity identity(ServerConfig config) {
    String id =
        Incarnation.of(config.data())
            .map(stored -> stored.server().server())
            .filter(stored -> mayBeOwn(config, stored))
            .orElse(config.joins() ? config.id() : config.self().id());
    return new ServerIdentity(config.cluster(), id);
  }

  /** Returns whether an id derives from this server's name, and not from another configured one. */
  static boolean mayBeOwn(ServerConfig config, String id) {
    return MemberNames.isOf(id, config.id())
        || (MemberNames.mayBeOf(id, config.id())
            && others(config).stream().noneMatch(other -> MemberNames.isOf(id, other)));
  }

  /** Returns the ids of the other configured servers. */
  static List<String> others(ServerConfig config) {
    Member self = config.self();
    return config.members().stream().filter(each -> !each.equals(self)).map(Member::id).toList();
  }

  /** Returns a warning for each member that is configured with other addresses than it has. */
  static List<String> addressWarnings(ServerConfig config, List<Peer> members) {
    List<String> ids = members.stream().map(Peer::id).toList();
    List<String> warnings = new ArrayList<>();
    for (Peer configured : RatisMapping.peers(config.members())) {
      MemberNames.find(configured.id(), ids)
          .map(id -> members.get(ids.indexOf(id)))
          .filter(member -> !member.addresses().equals(configured.addresses()))
          .ifPresent(member ->
              warnings.add(
                  String.format(
                      "%s is configured with the addresses %s, but the cluster knows it as %s."
                          + " Correct the servers setting, or move that"
                          + " server with 'kv rejoin'. But if the whole cluster has moved, do not"
                          + " rejoin yet: remove any aliases for its old names, and restart all"
                          + " servers",
                      configured.id(), configured.addresses(), member.addresses())));
    }
    return warnings;
  }
}
