package io.ratiskv.ratis.server.replication;

import io.ratiskv.ratis.AppliedIndices;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.ratis.server.settings.Timeouts;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a joining server from becoming a voter until it has applied the data (Raft thesis, section
 * 4.2.1). If its load failed afterwards, the cluster could be left without a quorum.
 *
 * <p>Ratis promotes a server once it has acknowledged all but a gap of entries ({@code
 * LeaderStateImpl.checkProgress}). This class makes that gap unreachable meanwhile. It works with
 * joining servers of every release. Used by one thread at a time.
 */
public final class Promotion {
  private static final Logger LOG = LoggerFactory.getLogger(Promotion.class);

  private final RaftServer.Division server;
  private final LeaderState leader;
  private final FollowerInfo joiner;
  private final AppliedIndices applied;
  private final Timeouts timeouts;

  private long requiredIndex;
  private boolean isHeld;
  private boolean hasReported;
  private @Nullable CompletableFuture<OptionalLong> report;
  private Timestamp nextRequest = Timestamp.currentTime();

  /** When the first of the latest consecutive requests failed; null after a success. */
  private @Nullable Timestamp failingSince;

  /** Holds back a server until it has applied all entries that the leader has now. */
  public Promotion(
      RaftServer.Division server, LeaderState leader, FollowerInfo joiner, AppliedIndices applied) {
    this.server = server;
    this.leader = leader;
    this.joiner = joiner;
    this.applied = applied;
    this.timeouts = Timeouts.of(server);
    require(server.getRaftLog().getNextIndex() - 1);
  }

  /** Holds back the server until it has also applied this index, unless it is a voter already. */
  public void require(long index) {
    if (leader.isFollowerBootstrapping(joiner)) {
      requiredIndex = Math.max(requiredIndex, index);
      failingSince = null;
      hold(true);
    }
  }

  /** Lets Ratis promote the server if it has the data. Call it often; it does not block. */
  public void check() {
    if (!isHeld
        || !leader.isFollowerBootstrapping(joiner)
        || joiner.getMatchIndex() < requiredIndex) {
      return;
    }
    if (report == null && nextRequest.elapsedTimeMs() >= 0) {
      nextRequest = Timestamp.currentTime().addTimeMs(2 * timeouts.heartbeat().toMillis());
      report = applied.of(Peer.of(joiner.getPeer()));
    }
    if (report != null && report.isDone()) {
      OptionalLong index = report.join();
      report = null;
      if (permits(index)) {
        hold(false);
        // This only triggers Ratis's check.
        leader.onFollowerSuccessAppendEntries(joiner);
      }
    }
  }

  private boolean permits(OptionalLong index) {
    if (index.isPresent()) {
      hasReported = true;
      failingSince = null;
      return index.getAsLong() >= requiredIndex;
    }
    if (failingSince == null) {
      failingSince = Timestamp.currentTime();
    }
    // A firewall may leave only the peer port open. A server that has exited is silent on both.
    Duration limit = hasReported ? timeouts.staging() : timeouts.request();
    if (joiner.getLastRpcResponseTime().compareTo(failingSince.addTimeMs(limit.toMillis())) < 0) {
      return false;
    }
    LOG.warn(
        "{} does not respond at its client address {}, so it is added without a check that it has"
            + " loaded the data. Let the servers reach each other's client ports",
        joiner.getId(),
        joiner.getPeer().getClientAddress());
    return true;
  }

  private void hold(boolean holds) {
    isHeld = holds;
    int gap = RaftServerConfigKeys.stagingCatchupGap(server.getRaftServer().getProperties());
    RatisInternals.set(leader, "stagingCatchupGap", holds ? Integer.MIN_VALUE : gap);
  }
}
