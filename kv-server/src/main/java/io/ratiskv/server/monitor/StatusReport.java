package io.ratiskv.server.monitor;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.Lifecycle;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.server.RaftHealth;
import io.ratiskv.ratis.server.RaftStatus;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.ratis.server.UnreachablePeers;
import io.ratiskv.service.client.RequestMetrics;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.EngineStatus;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** Provides this server's status and metrics. Thread-safe and non-blocking. */
public record StatusReport(
    ServerIdentity identity,
    PrometheusRegistry metrics,
    RatisRaft raft,
    Committer committer,
    RequestMetrics requests,
    DiskUsage disk,
    RecentLoad recent,
    UnreachablePeers silent,
    RaftHealth health,
    LastBackup lastBackup,
    BackupProgress backup,
    Supplier<Duration> checkTime,
    Supplier<List<Long>> rulesDigests) {
  /** The periodic checks drive expiry and elections, so a server is not ready without them. */
  private static final Duration MAX_CHECK_TIME = Duration.ofSeconds(10);

  public ServerStatus now() {
    RaftStatus raftStatus = raft.status();
    KvState state = raft.state();
    KvState.DigestAt digest = state.digest();
    Readiness readiness = readiness(raftStatus, silent.list());
    DiskUsage.Sizes sizes = disk.sizes();
    EngineStatus engine = sizes.engine();
    ServerStatus.Builder status =
        ServerStatus.newBuilder()
            .setCluster(identity.cluster())
            .setServer(identity.server())
            .setRelease(ServerRelease.NAME)
            .setRole(raftStatus.role())
            .setTerm(raftStatus.term())
            .setCommitIndex(raftStatus.committed())
            .setAppliedIndex(raftStatus.applied())
            .setLastIndex(raft.lastIndex())
            .setSnapshotIndex(raftStatus.snapshot())
            .setKeys(state.keys())
            .setBytes(state.bytes())
            .setSessions(state.sessions())
            .setDigest(digest.digest())
            .setDigestIndex(digest.index())
            .setDuplicates(state.duplicates())
            .setLogBytes(sizes.log())
            .setSessionTtlMillis(state.parameters().sessionTtlMillis())
            .setEpoch(state.clusterEpoch())
            .setExpired(state.expired())
            .setVersion(state.version())
            .setFeatureLevel(state.featureLevel())
            .setLeases(state.leases())
            .setExpiringKeys(state.expiringKeys())
            .setDataBytes(state.dataBytes())
            .setDataBytesLimit(committer.dataLimit().configuredBytes())
            .setStoreFull(isStoreFull())
            .setOperations(state.operations().all())
            .setKeysRead(requests.keysRead())
            .setPendingRequests(committer.load().requests())
            .setUptimeMillis(ManagementFactory.getRuntimeMXBean().getUptime())
            .setReady(readiness.isReady())
            .setReadiness(readiness.words())
            .addAllRulesDigests(rulesDigests.get())
            .setEngine(engine.engine().toString())
            .setDiskBytes(engine.diskBytes())
            .setDiskFreeBytes(sizes.free())
            .setDiskLow(sizes.isLow())
            .setCacheHits(engine.database().cacheHits())
            .setCacheMisses(engine.database().cacheMisses())
            .setWriteStallMillis(engine.stallMillis());
    backup.addTo(status, System.currentTimeMillis());
    LongSteps.Report step = raft.longStep();
    if (step != null) {
      status
          .setStep(step.step())
          .setStepDoneBytes(step.doneBytes())
          .setStepTotalBytes(step.totalBytes());
    }
    for (RecentLoad.Period period : recent.periods()) {
      status.addRecentWrites(period.writes()).addRecentWriteMicros(period.micros());
    }
    if (raftStatus.leader() != null) {
      status
          .setLeader(raftStatus.leader().getServer())
          .setLeaderEndpoint(raftStatus.leader().getEndpoint());
    }
    return status.build();
  }

  /**
   * Returns whether the data has reached 99 % of {@code max-data}, or the last write that the limit
   * rejected would still not fit. The size alone cannot tell, because it stays below the limit.
   */
  boolean isStoreFull() {
    KvState state = raft.state();
    long limit = committer.dataLimit().configuredBytes();
    return limit - state.dataBytes() < Math.max(limit / 100, state.operations().rejectedGrowth());
  }

  /** Determines whether this server is ready; see {@link Readiness#of}. */
  Readiness readiness(RaftStatus raftStatus, String unreachable) {
    Readiness ofRaft =
        raftStatus.terminalState().isEmpty() && raft.lifecycle() == Lifecycle.LOADING
            ? new Readiness(false, "is loading a snapshot from the leader")
            : Readiness.of(raftStatus, health.progress(), unreachable);
    return ofRaft.withChecks(checkTime.get());
  }

  /**
   * Whether a server is ready: it is the leader and commits entries, or a follower that keeps up. A
   * rolling restart may then stop the next server.
   *
   * @param words the reason, as one human-readable line
   */
  record Readiness(boolean isReady, String words) {
    /** Under load a follower is always a few entries behind. */
    private static final long MAX_LAG_ENTRIES = 1_000;

    /**
     * Determines whether a server is ready.
     *
     * @param silent the unreachable peers, reported if there is no leader; empty if there are none
     */
    static Readiness of(RaftStatus raft, RaftHealth.Progress progress, String silent) {
      if (!raft.terminalState().isEmpty()) {
        return new Readiness(false, "Raft is " + raft.terminalState());
      }
      String stalled = "a log entry has been waiting for " + progress.delay().toSeconds() + " s";
      if (raft.role() == ServerStatus.Role.LEADER) {
        if (progress.isStalled()) {
          return new Readiness(false, "leads, but commits are stalled: " + stalled);
        }
        return raft.leads()
            ? new Readiness(true, "leads")
            : new Readiness(false, "leads, but does not take writes yet");
      }
      Leader leader = raft.leader();
      if (leader == null) {
        return new Readiness(
            false, "knows no leader" + (silent.isEmpty() ? "" : ", and can't reach " + silent));
      }
      String follows = "follows " + leader.getServer();
      if (progress.hasLostEntries()) {
        return new Readiness(
            false,
            follows
                + ", but has lost entries that it had acknowledged: stop it and run 'kv rejoin'");
      }
      String obstacle = obstacle(raft, progress, stalled);
      if (raft.lag() <= MAX_LAG_ENTRIES) {
        return new Readiness(obstacle.isEmpty(), follows + obstacle);
      }
      long gain = progress.gainPerSecond();
      return new Readiness(
          false,
          "%s%s, and is %s log entries behind: %s"
              .formatted(
                  follows,
                  obstacle,
                  raft.lag(),
                  gain > 0
                      ? "gaining %s per second, about %s s left".formatted(gain, raft.lag() / gain)
                      : "not gaining"));
    }

    /** Returns this readiness, unless the current run of the periodic checks is taking too long. */
    Readiness withChecks(Duration running) {
      return isReady && running.compareTo(MAX_CHECK_TIME) > 0
          ? new Readiness(
              false,
              words
                  + ", but its periodic checks have been blocked for "
                  + running.toSeconds()
                  + " s")
          : this;
    }

    /** Returns why a follower is not ready, apart from its lag; empty if there is no reason. */
    private static String obstacle(RaftStatus raft, RaftHealth.Progress progress, String stalled) {
      if (!raft.votes()) {
        return ", but doesn't vote: it is being added, or was removed";
      }
      if (!progress.hasCaughtUp()) {
        return ", but has not caught up with its log yet";
      }
      return progress.isStalled() ? ", but replication is stalled: " + stalled : "";
    }
  }
}
