package io.ratiskv.ratis.server.snapshot;

import io.ratiskv.ratis.server.election.Standing;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.com.google.common.collect.Iterables;

/**
 * Keeps an uncommitted joint configuration out of the snapshot that a leader sends to a member.
 *
 * <p>Ratis sends its latest configuration. If the leader then fails, the follower may need the vote
 * of a new server that has a longer log, but does not know of the change and so does not stand.
 * Neither would be elected.
 */
public final class SnapshotMembers {
  private SnapshotMembers() {}

  /** Returns the same requests, with the committed configuration instead of such a joint one. */
  public static Iterable<InstallSnapshotRequestProto> of(
      Iterable<InstallSnapshotRequestProto> requests,
      RaftServer.Division leader,
      RaftPeerId follower) {
    return Iterables.transform(
        requests,
        request ->
            request
                        .getLastRaftConfigurationLogEntryProto()
                        .getConfigurationEntry()
                        .getOldPeersCount()
                    == 0
                ? request
                : withCommitted(request, Standing.inForce(leader), follower));
  }

  static InstallSnapshotRequestProto withCommitted(
      InstallSnapshotRequestProto request, List<RaftConfiguration> inForce, RaftPeerId follower) {
    // The new server itself is a voter by now, and must not forget that.
    if (inForce.isEmpty() || Standing.in(inForce.get(0), follower) == Standing.JOINING) {
      return request;
    }
    RaftConfiguration committed = inForce.get(0);
    return request.toBuilder()
        .setLastRaftConfigurationLogEntryProto(
            LogProtoUtils.toLogEntryProto(committed, null, committed.getLogEntryIndex()))
        .build();
  }
}
