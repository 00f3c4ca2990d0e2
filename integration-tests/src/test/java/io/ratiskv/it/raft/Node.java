package io.ratiskv.it.raft;

import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;

/** One server of an exploration, across its restarts. Thread-safe. */
final class Node {
  enum Disk {
    HEALTHY,
    HUNG,
    FULL
  }

  final String id;
  final Member member;

  /** The first index of each truncation that waits for the disk. */
  final Queue<Long> truncations = new ConcurrentLinkedQueue<>();

  /** Null unless the server has started completely. */
  volatile @Nullable KvServer server;

  /** Null until Ratis starts; afterwards its latest instance. */
  volatile RaftServer.@Nullable Division raft;

  /** While this is set, the server's messages are lost and its disk accepts no write. */
  volatile boolean hasCrashed;

  volatile Disk disk = Disk.HEALTHY;

  /** Whether a fault since its start justifies a halt. */
  volatile boolean mayHalt;

  /** How often the server has run its periodic checks. */
  final AtomicLong ticks = new AtomicLong();

  /** The task that starts and restarts the server. */
  volatile Future<?> supervisor = CompletableFuture.completedFuture(null);

  /** Its {@code servers} setting. */
  volatile List<Member> servers = List.of();

  /** Whether the server has exited as removed or has lost its disk, and is not restarted. */
  volatile boolean isRetired;

  /** The last entry that was written to the log but not synced; null if there is none. */
  volatile @Nullable TermIndex unsynced;

  /** The last entry of the snapshot that the server started with or has installed since. */
  volatile TermIndex installed = Lineage.ROOT;

  /** Whether a snapshot has arrived completely, and is not loaded yet. */
  volatile boolean isInstalling;

  /** The vote in its file, whose rename only the next fsync makes durable. */
  volatile RaftStorageMetadata writtenVote = RaftStorageMetadata.getDefault();

  /** The vote that a power failure would leave. */
  volatile RaftStorageMetadata syncedVote = writtenVote;

  /** The last entries of the received snapshots whose files were synced. */
  final Set<TermIndex> syncedSnapshots = ConcurrentHashMap.newKeySet();

  /** The thread that has installed a snapshot whose rename is not synced; null if there is none. */
  volatile @Nullable Thread installer;

  Node(Member member) {
    this.id = member.id();
    this.member = member;
  }

  boolean isReadyLeader() {
    RaftServer.Division now = running();
    return now != null && now.getInfo().isLeaderReady();
  }

  boolean isLeader() {
    RaftServer.Division now = running();
    return now != null && now.getInfo().isLeader();
  }

  /** Returns Ratis while the server is up; otherwise null. */
  RaftServer.@Nullable Division running() {
    RaftServer.Division now = raft;
    return server != null && !hasCrashed && now != null && now.getInfo().isAlive() ? now : null;
  }

  /** Returns the last entry of the newest snapshot, even if that is not loaded yet. */
  TermIndex snapshot() {
    SnapshotInfo loaded = raft.getStateMachine().getLatestSnapshot();
    return loaded == null || loaded.getIndex() < installed.getIndex()
        ? installed
        : loaded.getTermIndex();
  }

  TermIndex lastEntry() {
    TermIndex last = raft.getRaftLog().getLastEntryTermIndex();
    return last == null ? snapshot() : last;
  }

  @Override
  public String toString() {
    return id;
  }

  long term() {
    return raft.getInfo().getCurrentTerm();
  }
}
