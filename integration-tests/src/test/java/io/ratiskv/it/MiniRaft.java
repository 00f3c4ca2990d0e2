package io.ratiskv.it;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.RaftConfig;
import io.ratiskv.ratis.server.RaftPorts;
import io.ratiskv.service.config.Member;
import java.util.stream.Stream;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.impl.MiniRaftCluster;

/** Ratis's MiniRaftCluster, with the ports that our servers have for each other. */
final class MiniRaft extends MiniRaftCluster.RpcBase {
  private static final String[] NO_LISTENERS = {};

  private MiniRaft(String[] ids, RaftProperties properties) {
    super(ids, NO_LISTENERS, properties, null);
    // Others than Ratis's own, which tests of another JVM may have.
    group =
        RaftGroup.valueOf(
            group.getGroupId(),
            Stream.of(ids)
                .map(
                    id ->
                        Member.of(
                            id, "127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next()))
                .map(Member::raftPeer)
                .toList());
  }

  /** Makes one that isn't started yet, with the servers s0, s1, … */
  static MiniRaft of(int size, RaftProperties properties) {
    return new MiniRaft(generateIds(size, 0), properties);
  }

  @Override
  protected Parameters setPropertiesAndInitParameters(
      RaftPeerId id, RaftGroup group, RaftProperties properties) {
    // Links cuts the servers off from each other inside of Ratis.
    RaftConfig.Port own = new RaftConfig.Port("127.0.0.1", getPort(id, group), null);
    RaftPorts ports = new RaftPorts(own, null, new PeerGate());
    return ports.configure(properties);
  }

  /** Only Ratis's own tests use this. */
  @Override
  protected void blockQueueAndSetDelay(String leaderId, int delayMs) {
    throw new UnsupportedOperationException();
  }
}
