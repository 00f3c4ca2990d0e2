package io.ratiskv.service.admin;

import io.ratiskv.service.commit.Committer;
import io.ratiskv.statemachine.Fatal;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the cluster's feature level once all members support a higher one, if this server is the
 * leader. Stops the server if it does not support the cluster's level.
 */
public final class FeatureLevelUpgrade {
  private static final Logger LOG = LoggerFactory.getLogger(FeatureLevelUpgrade.class);

  private final int newest;
  private final IntSupplier common;
  private final Committer committer;
  private final Fatal fatal;
  private volatile boolean isPolling;

  /**
   * Creates an instance for one server.
   *
   * @param newest the highest level that this server supports
   * @param common returns the highest level that all members support, or 0 if a member does not
   *     respond; may block for seconds
   */
  public FeatureLevelUpgrade(int newest, IntSupplier common, Committer committer, Fatal fatal) {
    this.newest = newest;
    this.common = common;
    this.committer = committer;
    this.fatal = fatal;
  }

  /** Checks the cluster's level. Must be called a few times per second, from one thread. */
  public void check() {
    int level = committer.raft().state().featureLevel();
    if (level > newest) {
      String message =
          String.format(
              "the cluster is at feature level %d, but this server supports at most %d. Upgrade it"
                  + " to the leader's version",
              level, newest);
      fatal.halt(Fatal.Reason.APPLY_FAILED, message, new IllegalStateException(message));
    } else if (level < newest && !isPolling && committer.raft().isLeader()) {
      isPolling = true;
      DaemonThreads.named("kv-feature-level").newThread(this::raise).start();
    }
  }

  private void raise() {
    try {
      int level = Math.min(newest, common.getAsInt());
      if (level > committer.raft().state().featureLevel()) {
        LOG.info("All servers support feature level {}; enabling it", level);
        var unused = committer.submitEmpty(level);
      }
    } finally {
      isPolling = false;
    }
  }
}
