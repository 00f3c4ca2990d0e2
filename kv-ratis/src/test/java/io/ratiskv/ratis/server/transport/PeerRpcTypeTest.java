package io.ratiskv.ratis.server.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.ratis.server.FakeRatis;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftConfiguration;
import org.junit.jupiter.api.Test;

/** Tests where our transport differs from Ratis's standard gRPC transport. */
class PeerRpcTypeTest {
  private final PeerRpcType.KeptSignal signal = new PeerRpcType.KeptSignal("test");

  @Test
  void ratisFindsTheTypeByItsName() {
    assertThat(RpcType.valueOf(new PeerRpcType().name())).isInstanceOf(PeerRpcType.class);
  }

  @Test
  void aQuorumNeedsAMajorityOfBothHalvesOfAJointConfiguration() {
    FakeRatis ratis = new FakeRatis("n2").members(peer("n1"), peer("n2"), peer("n4"));
    RaftConfiguration members = ratis.division().getRaftConf();
    assertThat(PeerRpcType.isQuorum(ids("n2", "n4"), members)).isTrue();
    assertThat(PeerRpcType.isQuorum(ids("n2", "n3"), members)).as("with a non-member").isFalse();

    ratis.answer("getPreviousPeers", List.of(peer("n1"), peer("n2"), peer("n3")));
    assertThat(PeerRpcType.isQuorum(ids("n2", "n4"), members)).isFalse();
    assertThat(PeerRpcType.isQuorum(ids("n1", "n2"), members)).isTrue();
  }

  private static RaftPeer peer(String id) {
    return RaftPeer.newBuilder().setId(id).build();
  }

  private static Set<RaftPeerId> ids(String first, String second) {
    return Set.of(RaftPeerId.valueOf(first), RaftPeerId.valueOf(second));
  }

  @Test
  void aSignalGivenBeforeAWaitEndsThatWait() throws InterruptedException {
    signal.signal();

    assertThat(signal.await(1, TimeUnit.MINUTES)).isTrue();
  }

  @Test
  void severalSignalsEndOnlyOneWait() throws InterruptedException {
    signal.signal();
    signal.signal();

    assertThat(signal.await(1, TimeUnit.MINUTES)).isTrue();
    assertThat(signal.await(0, TimeUnit.MILLISECONDS)).isFalse();
  }
}
