package io.ratiskv.ratis.storage;

import static java.util.Objects.requireNonNull;

import io.ratiskv.ratis.Peer;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.util.ProtoUtils;

/** Reads the members and their addresses from a directory that Ratis has not opened. */
final class StoredMembers {
  private StoredMembers() {}

  /**
   * Returns the new and the old half of the last applied configuration, and of any later ones,
   * starting with the latest. If none lists this server, the last earlier one that does follows, so
   * that a removed server is not mistaken for a joining one. Skips the log if the applied one has
   * this server where it is now.
   */
  static List<List<Peer>> read(RaftDirectory raft, Peer self) throws IOException {
    LogEntryProto applied = raft.members();
    Deque<LogEntryProto> entries = new ArrayDeque<>(List.of(applied));
    if (!applied.hasConfigurationEntry()
        || !halves(applied).allMatch(half -> half.contains(self))) {
      AtomicReference<LogEntryProto> lastWithSelf = new AtomicReference<>(applied);
      var _ =
          raft.readLog(entry -> {
            if (entry.hasConfigurationEntry() && entry.getIndex() >= applied.getIndex()) {
              entries.addFirst(entry);
            } else if (entry.hasConfigurationEntry() && lists(entry, self)) {
              lastWithSelf.set(entry);
            }
          });
      if (entries.stream().noneMatch(entry -> lists(entry, self))) {
        entries.addLast(requireNonNull(lastWithSelf.get()));
      }
    }
    return entries.stream().flatMap(StoredMembers::halves).distinct().toList();
  }

  private static boolean lists(LogEntryProto entry, Peer server) {
    return halves(entry).flatMap(List::stream).anyMatch(each -> each.id().equals(server.id()));
  }

  private static Stream<List<Peer>> halves(LogEntryProto entry) {
    RaftConfigurationProto members = entry.getConfigurationEntry();
    return Stream.of(members.getPeersList(), members.getOldPeersList())
        .filter(half -> !half.isEmpty())
        .map(half -> ProtoUtils.toRaftPeers(half).stream().map(Peer::of).toList());
  }
}
