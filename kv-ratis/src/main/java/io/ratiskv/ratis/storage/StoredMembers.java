package io.ratiskv.ratis.storage;

import io.ratiskv.ratis.Peer;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.util.ProtoUtils;

/** Reads the members and their addresses from a directory that Ratis has not opened. */
final class StoredMembers {
  private StoredMembers() {}

  /**
   * Returns the new and the old half of the last applied configuration, and of any later ones,
   * starting with the latest. Skips the log if the applied one has this server where it is now.
   */
  static List<List<Peer>> read(RaftDirectory raft, Peer self) throws IOException {
    LogEntryProto applied = raft.members();
    Deque<LogEntryProto> entries = new ArrayDeque<>(List.of(applied));
    if (!applied.hasConfigurationEntry()
        || !halves(applied).allMatch(half -> half.contains(self))) {
      var unused =
          raft.readLog(
              entry -> {
                if (entry.hasConfigurationEntry() && entry.getIndex() >= applied.getIndex()) {
                  entries.addFirst(entry);
                }
              });
    }
    return entries.stream().flatMap(StoredMembers::halves).distinct().toList();
  }

  private static Stream<List<Peer>> halves(LogEntryProto entry) {
    RaftConfigurationProto members = entry.getConfigurationEntry();
    return Stream.of(members.getPeersList(), members.getOldPeersList())
        .filter(half -> !half.isEmpty())
        .map(half -> ProtoUtils.toRaftPeers(half).stream().map(Peer::of).toList());
  }
}
