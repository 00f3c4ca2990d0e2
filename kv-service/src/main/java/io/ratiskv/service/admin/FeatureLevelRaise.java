package io.ratiskv.service.admin;

import io.ratiskv.service.commit.Committer;
import io.ratiskv.statemachine.DaemonThreads;
import io.ratiskv.statemachine.Fatal;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the cluster's feature level once all members know a higher one, while this server leads.
 * Stops the server if the cluster's level is above what it knows.
 */
public final class FeatureLevelRaise {
  private static final Logger LOG = LoggerFactory.getLogger(FeatureLevelRaise.class);

  private final int newest;
  private final IntSupplier common;
  private final Committer committer;
  private final Fatal fatal;
  private volatile boolean isAsking;

  /**
   * For one server.
   *
   * @param newest the highest level that this server knows
   * @param common the highest level that all members know, or 0 if one of them doesn't answer; may
   *     take seconds
   */
  public FeatureLevelRaise(int newest, IntSupplier common, Committer committer, Fatal fatal) {
    this.newest = newest;
    this.common = common;
    this.committer = committer;
    this.fatal = fatal;
  }

  /** To be called a few times a second, by one thread. */
  public void check() {
    int level = committer.raft().state().featureLevel();
    if (level > newest) {
      String message =
          String.format(
              "the cluster is at feature level %d, but this server supports at most %d. Upgrade it"
                  + " to the leader's version",
              level, newest);
      fatal.halt(Fatal.Reason.APPLY_FAILED, message, new IllegalStateException(message));
    } else if (level < newest && !isAsking && committer.raft().isLeader()) {
      isAsking = true;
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
      isAsking = false;
    }
  }
}
