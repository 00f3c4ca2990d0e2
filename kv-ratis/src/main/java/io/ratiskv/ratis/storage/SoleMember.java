package io.ratiskv.ratis.storage;

import static java.util.Objects.requireNonNull;

import io.ratiskv.ratis.Peer;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the only member of a cluster to its configured addresses. It cannot move by a rejoin, which
 * needs other members, and Ratis's {@code setConfiguration} ignores a change of address.
 *
 * <p>The stored configuration gets the new addresses, and an index after the log's last
 * configuration, so Ratis prefers it. The server then elects itself, and copies it into its first
 * log entry. The voters stay the same, and the only change on disk is atomic.
 */
final class SoleMember {
  private static final Logger LOG = LoggerFactory.getLogger(SoleMember.class);

  private SoleMember() {}

  /**
   * Does nothing unless this server is the only member, and its addresses have changed.
   *
   * @param raft a checked directory that Ratis has not opened
   */
  static void move(RaftDirectory raft, Peer self) throws IOException {
    LogEntryProto stored = raft.members();
    String former = RaftDirectory.addresses(stored).get(self.id());
    if (former == null || former.equals(self.addresses())) {
      return;
    }
    // The file has the last applied configuration, and the log may have a later one.
    AtomicReference<LogEntryProto> latest = new AtomicReference<>(stored);
    var _ =
        raft.readLog(entry -> {
          if (entry.hasConfigurationEntry() && entry.getIndex() >= stored.getIndex()) {
            latest.set(entry.toBuilder().setIndex(entry.getIndex() + 1).build());
          }
        });
    LogEntryProto current = requireNonNull(latest.get());
    if (current.getConfigurationEntry().getOldPeersCount() > 0
        || !RaftDirectory.addresses(current).keySet().equals(Set.of(self.id()))) {
      return;
    }
    LogEntryProto moved =
        current.toBuilder()
            .setConfigurationEntry(
                RaftConfigurationProto.newBuilder().addPeers(self.raftPeer().getRaftPeerProto()))
            .build();
    DurableFiles.replace(
        raft.membersFile(), raft.log().resolve("raft-meta.conf.tmp"), moved.toByteArray());
    LOG.info("{} is the only member, and moves from {} to {}", self.id(), former, self.addresses());
  }
}
