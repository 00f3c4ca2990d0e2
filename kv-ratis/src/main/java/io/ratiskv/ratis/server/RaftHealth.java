package io.ratiskv.ratis.server;

import io.ratiskv.ratis.server.election.Standing;
import io.ratiskv.ratis.server.replication.PeerLink;
import io.ratiskv.ratis.server.replication.Quorum;
import io.ratiskv.ratis.server.settings.Timeouts;
import io.ratiskv.ratis.server.transport.PeerRpcType;
import io.ratiskv.ratis.server.transport.RaftPorts;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.ProtoUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors a server's health by its progress rather than by heartbeats. Keeps its peer connections
 * alive, measures how long entries wait to be applied, and gives up the leadership if its disk
 * hangs or its quorum is lost.
 */
public final class RaftHealth {
  private static final Logger LOG = LoggerFactory.getLogger(RaftHealth.class);

  /** Slows the growth of a log that is retained for an install to 200 entries per second. */
  private static final long INSTALL_ENTRY_GAP_NANOS = Duration.ofMillis(5).toNanos();

  private final RatisRaft raft;
  private final RaftServer.Division division;
  private final RaftPorts ports;
  private final Timeouts timeouts;
  private final LeadershipTransfer transfer;
  private final Delay applying = new Delay();
  private final Delay flushing = new Delay();

  private final Gain gain = new Gain();
  private boolean wasWithoutQuorum;
  private volatile Progress progress = new Progress(false, Duration.ZERO, false);

  /**
   * How well a server keeps up with the log.
   *
   * @param hasCaughtUp whether it has reached the end of the leader's log since it started
   * @param delay how long it has been waiting to apply an entry that it knows of
   * @param isStalled whether that delay is too long for a working cluster
   * @param gainPerSecond by how many entries its lag has recently shrunk; negative if it has grown
   * @param hasLostEntries whether it lacks entries that it had acknowledged, and does not get them
   */
  public record Progress(
      boolean hasCaughtUp,
      Duration delay,
      boolean isStalled,
      long gainPerSecond,
      boolean hasLostEntries) {
    public Progress(boolean hasCaughtUp, Duration delay, boolean isStalled, long gainPerSecond) {
      this(hasCaughtUp, delay, isStalled, gainPerSecond, false);
    }

    public Progress(boolean hasCaughtUp, Duration delay, boolean isStalled) {
      this(hasCaughtUp, delay, isStalled, 0);
    }
  }

  /** Measures how fast a lag shrinks, over a time that includes a few snapshots. */
  static final class Gain {
    private static final long WINDOW_NANOS = Duration.ofSeconds(15).toNanos();

    private record Sample(long lag, long nanos) {}

    private final Deque<Sample> samples = new ArrayDeque<>();

    /** Records the current lag, and returns the entries gained per second. */
    long measure(long lag, long now) {
      samples.add(new Sample(lag, now));
      while (now - samples.element().nanos() > WINDOW_NANOS) {
        samples.remove();
      }
      Sample oldest = samples.element();
      long nanos = now - oldest.nanos();
      return nanos == 0 ? 0 : Math.round((oldest.lag() - lag) * 1e9 / nanos);
    }
  }

  /** Measures how long one log index takes to catch up with an earlier value of another. */
  static final class Delay {
    private long target = -1;
    private long sinceNanos;
    private boolean wasReached;

    /** Returns for how long {@code done} has been behind an earlier value of {@code due}. */
    Duration measure(long done, long due, long now) {
      // The log may have been truncated.
      target = Math.min(target, due);
      if (done >= target) {
        wasReached |= target >= 0;
        target = due;
        sinceNanos = now;
      }
      return Duration.ofNanos(now - sinceNanos);
    }
  }

  public RaftHealth(RatisRaft raft, LeadershipTransfer transfer) {
    this.raft = raft;
    this.division = raft.division;
    this.ports = PeerRpcType.ports(division.getRaftServer());
    this.timeouts = Timeouts.of(division);
    this.transfer = transfer;
  }

  /** Updates the measurements. Call it twice a second, from one thread. Does not block on I/O. */
  public void check() {
    List<RaftPeer> followers =
        raft.followers().stream().map(each -> ProtoUtils.toRaftPeer(each.getId())).toList();
    ports.links.check(division, followers);

    List<PeerLink> voters =
        followers.stream()
            .map(RaftPeer::getId)
            .filter(id -> division.getRaftConf().getPeer(id) != null)
            .map(ports.links::to)
            .filter(PeerLink::isUp)
            .sorted(Comparator.comparingLong(PeerLink::roundTripNanos))
            .toList();
    // The number of followers that form a quorum together with this server.
    int needed = raft.size() / 2;
    raft.roundTripNanos =
        needed == 0 || voters.size() < needed ? 0 : voters.get(needed - 1).roundTripNanos();

    long now = System.nanoTime();
    RaftLog log = division.getRaftLog();
    long last = log.getNextIndex() - 1;
    boolean isLogScarce =
        raft.machine()
            .snapshots()
            .isRetentionHalfUsed(raft.responsivePeers(timeouts.staging()), last);
    raft.minEntryGapNanos = isLogScarce ? INSTALL_ENTRY_GAP_NANOS : 0;

    long due = raft.isLeader() ? last : ports.leaderProgress.get();
    Duration delay =
        applying.measure(
            division.getInfo().getLastAppliedIndex(), due < 0 ? due : Math.max(due, last), now);
    long gained = 0;
    if (due < 0 || raft.machine().applied().isLoading()) {
      // The lag is about to jump, which says nothing about the speed.
      gain.samples.clear();
    } else {
      gained = gain.measure(due - division.getInfo().getLastAppliedIndex(), now);
    }
    boolean isStalled = delay.compareTo(timeouts.stall()) > 0;
    boolean hasCaughtUp = hasCaughtUp(due);
    if (raft.addresses.hasClusterMoved() && hasAppliedEntryOfLeader()) {
      raft.addresses.caughtUp(Standing.inForce(division));
    }
    progress = new Progress(hasCaughtUp, delay, isStalled, gained, ports.lostEntries.isReported());

    checkDisk(last, now);
    checkQuorum();
  }

  private boolean hasAppliedEntryOfLeader() {
    TermIndex applied = division.getStateMachine().getLastAppliedTermIndex();
    return applied != null
        && division.getInfo().getLeaderId() != null
        && applied.getTerm() == division.getInfo().getCurrentTerm();
  }

  private void checkDisk(long last, long now) {
    Duration flush = flushing.measure(storedIndex(), last, now);
    if (flush.compareTo(timeouts.hungDisk()) >= 0 && hasFasterQuorum(flush)) {
      LOG.warn(
          "{}: a log write has been waiting for the disk for {} ms, while the followers' disks"
              + " respond; transferring the leadership. Check the disk of this server",
          raft.id(),
          flush.toMillis());
      transfer.resign();
      flushing.sinceNanos = now;
    }
  }

  /**
   * Returns the index up to which nothing waits for the disk. Applying a configuration writes a
   * file too, and a leader that hangs there may never write to its log again.
   */
  private long storedIndex() {
    RaftLog log = division.getRaftLog();
    long next = division.getInfo().getLastAppliedIndex() + 1;
    boolean isStoringMembers =
        raft.isLeader()
            && next <= log.getLastCommittedIndex()
            && Standing.since(next, division).stream()
                .anyMatch(each -> each.getLogEntryIndex() == next);
    return isStoringMembers ? next - 1 : log.getFlushIndex();
  }

  /** Returns whether the followers with much faster disks are a quorum without this server. */
  private boolean hasFasterQuorum(Duration flush) {
    Set<String> faster =
        raft.responsivePeers(timeouts.election()).stream()
            .filter(id -> !id.equals(raft.id()))
            .filter(id -> fasterThan(flush, List.of(ports.links.to(RaftPeerId.valueOf(id)))) > 0)
            .collect(Collectors.toSet());
    return Quorum.isFormedBy(faster, division.getRaftConf());
  }

  /**
   * Steps down without a quorum while a new server catches up. Ratis skips its own check then
   * ({@code LeaderStateImpl.EventProcessor}). It takes two checks, because after a pause of this
   * process the responses may not have been read yet.
   */
  void checkQuorum() {
    boolean isWithoutQuorum =
        raft.membership().isCatchingUp()
            && !Quorum.isFormedBy(
                raft.responsivePeers(timeouts.maxElection()), division.getRaftConf());
    if (isWithoutQuorum && wasWithoutQuorum) {
      LOG.warn("{}: no quorum responds during a membership change; stepping down", raft.id());
      transfer.stepDown();
    }
    wasWithoutQuorum = isWithoutQuorum;
  }

  private boolean hasCaughtUp(long due) {
    return applying.wasReached || (due >= 0 && division.getInfo().getLastAppliedIndex() >= due);
  }

  /** Counts the followers that write much faster. If all disks are slow, a transfer is useless. */
  static long fasterThan(Duration flush, List<PeerLink> voters) {
    long limit = flush.toNanos() / 4;
    return voters.stream().filter(link -> link.writeNanos() < limit).count();
  }

  /** Returns the progress as of the last check. Thread-safe. */
  public Progress progress() {
    return progress;
  }
}
