package io.ratiskv.service.commit;

import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.testing.Stubs;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/** Builds a {@link RatisRaft} on a Ratis server whose methods the test stubs by name. */
public final class StubbedRaft extends Stubs<StubbedRaft> {
  /** Creates a follower that knows no leader and no other member. */
  public StubbedRaft(String id) {
    answer("getId", RaftPeerId.valueOf(id));
    answer("getCurrentRole", RaftPeerRole.FOLLOWER);
    answer("getLeaderId", null);
    answer("getNextIndex", 0L);
    answer("minRpcTimeoutMs", 1000);
    answer("getPreviousPeers", List.of());
    answer("getCurrentPeers", List.of(RaftPeer.newBuilder().setId(id).build()));
  }

  @Override
  protected StubbedRaft self() {
    return this;
  }

  public RatisRaft raft() {
    return new RatisRaft(stub(RaftServer.Division.class), AddressBook.STORED);
  }
}
