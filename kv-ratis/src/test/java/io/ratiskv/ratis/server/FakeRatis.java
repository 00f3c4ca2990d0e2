package io.ratiskv.ratis.server;

import io.ratiskv.ratis.AddressBook;
import io.ratiskv.testing.Stubs;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/** A Ratis server whose methods the test stubs by name. */
public final class FakeRatis extends Stubs<FakeRatis> {
  /** Creates a follower that knows no leader and is the only member. */
  public FakeRatis(String id) {
    answer(
        "getMemberId", RaftGroupMemberId.valueOf(RaftPeerId.valueOf(id), RaftGroupId.randomId()));
    answer("getId", RaftPeerId.valueOf(id));
    answer("getCurrentRole", RaftPeerRole.FOLLOWER);
    answer("getLeaderId", null);
    answer("getNextIndex", 0L);
    answer("minRpcTimeoutMs", 1000);
    answer("getPreviousPeers", List.of());
    members(RaftPeer.newBuilder().setId(id).build());
  }

  @Override
  protected FakeRatis self() {
    return this;
  }

  public FakeRatis members(RaftPeer... members) {
    answer(
        "getPeer",
        id -> Stream.of(members).filter(each -> each.getId().equals(id)).findAny().orElse(null));
    return answer("getCurrentPeers", List.of(members));
  }

  RatisRaft raft() {
    return new RatisRaft(division(), AddressBook.STORED);
  }

  public RaftServer.Division division() {
    return stub(RaftServer.Division.class);
  }

  /** Returns a leader's record of a follower that has been silent for the given time. */
  static ServerRpcProto follower(String id, long silentMillis) {
    return ServerRpcProto.newBuilder()
        .setId(RaftPeerProto.newBuilder().setId(RaftPeerId.valueOf(id).toByteString()))
        .setLastRpcElapsedTimeMs(silentMillis)
        .build();
  }
}
