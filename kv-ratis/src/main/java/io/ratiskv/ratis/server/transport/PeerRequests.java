package io.ratiskv.ratis.server.transport;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/** Finds out whom a peer's request concerns. */
public final class PeerRequests {
  private PeerRequests() {}

  /** Returns the request header, which names the sender and the recipient. */
  public static RaftRpcRequestProto parties(Object message) {
    if (message instanceof AppendEntriesRequestProto append) {
      return append.getServerRequest();
    }
    if (message instanceof RequestVoteRequestProto vote) {
      return vote.getServerRequest();
    }
    if (message instanceof InstallSnapshotRequestProto install) {
      return install.getServerRequest();
    }
    if (message instanceof StartLeaderElectionRequestProto election) {
      return election.getServerRequest();
    }
    return RaftRpcRequestProto.getDefaultInstance();
  }

  /**
   * Returns the division that a request is for; null if its group is unknown, or the server is
   * starting or stopping.
   */
  static RaftServer.@Nullable Division division(RaftServer server, RaftRpcRequestProto request) {
    try {
      return server.getDivision(RaftGroupId.valueOf(request.getRaftGroupId().getId()));
    } catch (IOException e) {
      return null;
    }
  }
}
