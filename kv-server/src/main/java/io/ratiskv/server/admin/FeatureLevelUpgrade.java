package io.ratiskv.server.admin;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.ratis.Raft;
import io.ratiskv.service.commit.Committer;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a rolling upgrade: as the leader, it raises the cluster's feature level once all members
 * report that they support the newest. A member that does not respond may still run the previous
 * release, so it keeps the level down. Thread-safe.
 */
public final class FeatureLevelUpgrade {
  private static final Logger LOG = LoggerFactory.getLogger(FeatureLevelUpgrade.class);

  private final Raft raft;
  private final Committer committer;
  private final Function<Map<String, String>, Collection<Optional<BootstrapState>>> otherStates;
  private final Executor polls;
  private final AtomicBoolean isPolling = new AtomicBoolean();

  /**
   * Creates an instance for one server.
   *
   * @param otherStates asks all members but this one, given their client endpoints by id. An
   *     element is empty if that member does not respond
   * @param polls runs {@code otherStates}, which may block for seconds
   */
  public FeatureLevelUpgrade(
      Raft raft,
      Committer committer,
      Function<Map<String, String>, Collection<Optional<BootstrapState>>> otherStates,
      Executor polls) {
    this.raft = raft;
    this.committer = committer;
    this.otherStates = otherStates;
    this.polls = polls;
  }

  /** Starts a poll of the members if one is due. Call it periodically; it does not block. */
  public void check() {
    if (raft.state().featureLevel() < FeatureLevel.NEWEST
        && committer.checkLeader() == null
        && isPolling.compareAndSet(false, true)) {
      polls.execute(this::poll);
    }
  }

  private void poll() {
    try {
      Map<String, String> members = raft.endpoints();
      boolean isSupported =
          otherStates.apply(members).stream()
              .map(state -> state.map(BootstrapState::getFeatureLevel).orElse(0))
              .allMatch(level -> level >= FeatureLevel.NEWEST);
      if (isSupported && members.equals(raft.endpoints())) {
        LOG.info("all members support feature level {}; raising it", FeatureLevel.NEWEST);
        var _ = committer.submitEmpty(FeatureLevel.NEWEST);
      } else if (raft.state().featureLevel() < FeatureLevel.PREVIOUS) {
        // Any entry raises the level of older data this far. This covers an idle cluster.
        var _ = committer.submitEmpty();
      }
    } finally {
      isPolling.set(false);
    }
  }
}
