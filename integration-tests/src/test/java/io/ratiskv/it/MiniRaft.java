package io.ratiskv.it;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.RaftConfig;
import io.ratiskv.ratis.server.transport.DivisionWorkarounds;
import io.ratiskv.ratis.server.transport.RaftPorts;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.RatisMapping;
import java.io.IOException;
import java.util.stream.Stream;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.impl.MiniRaftCluster;

/** Ratis's MiniRaftCluster, with the same peer port and workarounds as a real server. */
final class MiniRaft extends MiniRaftCluster.RpcBase {
  private static final String[] NO_LISTENERS = {};

  private final Links links;

  private MiniRaft(String[] ids, RaftProperties properties, Links links) {
    super(ids, NO_LISTENERS, properties, null);
    this.links = links;
    // Replace the ports that Ratis chose, which tests in another JVM may be using.
    group =
        RaftGroup.valueOf(
            group.getGroupId(),
            Stream.of(ids)
                .map(id ->
                    Member.of(id, "127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next()))
                .map(member -> RatisMapping.peer(member).raftPeer())
                .toList());
  }

  /** Creates a cluster of servers s0, s1, … without starting it. */
  static MiniRaft of(int size, RaftProperties properties, Links links) {
    return new MiniRaft(generateIds(size, 0), properties, links);
  }

  /** Starts a new or killed server, with the workarounds of a real one. */
  void launch(RaftPeerId id, boolean wiped) throws IOException {
    servers.remove(id);
    putNewServer(id, group, wiped);
    DivisionWorkarounds.start(getDivision(id));
  }

  @Override
  protected Parameters setPropertiesAndInitParameters(
      RaftPeerId id, RaftGroup group, RaftProperties properties) {
    // Allow all peers here, because Links partitions the servers.
    RaftConfig.Port own = new RaftConfig.Port("127.0.0.1", getPort(id, group), null);
    RaftPorts ports = new RaftPorts(own, null, new PeerGate(), AddressBook.STORED);
    Parameters parameters = ports.configure(properties);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters, (port, types) -> ports.customize(port, types).intercept(links));
    return parameters;
  }

  /** Always throws; only Ratis's own tests use this. */
  @Override
  protected void blockQueueAndSetDelay(String leaderId, int delayMs) {
    throw new UnsupportedOperationException();
  }
}
