package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.protocol.v1.Welcome;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that the cluster was replaced, or that the endpoints belong to two clusters with the same
 * name. Each new or restored cluster has its own random epoch. Guarded by the engine's lock.
 *
 * <p>A leader is suspect if its epoch is not the known one, or if its cluster has fewer members
 * than the client has endpoints. The client then asks its other endpoints before it uses that
 * leader.
 */
final class EpochGuard {
  private static final Logger LOG = LoggerFactory.getLogger(EpochGuard.class);

  private final ClientSettings settings;
  private final Function<Endpoint, Probe> probes;
  private final Runnable onReset;
  private final List<Probe> asking = new ArrayList<>();

  /** The epoch in use; 0 before the first connection. */
  private long epoch;

  /** The epoch that is being verified, and where it was seen. */
  private long suspect;

  private @Nullable Endpoint suspectAt;
  private long verified;

  /**
   * @param onReset run when the client starts to use a new epoch
   */
  EpochGuard(ClientSettings settings, Function<Endpoint, Probe> probes, Runnable onReset) {
    this.settings = settings;
    this.probes = probes;
    this.onReset = onReset;
  }

  /** Returns why the client must never use this leader, or null. */
  @Nullable Failure rejection(Endpoint leader, Welcome welcome) {
    if (!settings.rejectsReset() || !isNew(welcome.getEpoch())) {
      return null;
    }
    return new Failure(
        Kind.WRONG_CLUSTER,
        ("the cluster at %s was reinitialized or restored: its epoch is %x, not %x. Check its data,"
                + " then create a new client")
            .formatted(leader, welcome.getEpoch(), epoch));
  }

  private boolean isNew(long other) {
    return epoch != 0 && other != 0 && other != epoch;
  }

  /** Returns whether the client may use this leader now. If not, {@link #isVerifying} is true. */
  boolean admits(Endpoint leader, Welcome welcome) {
    long offered = welcome.getEpoch();
    boolean isSmall =
        welcome.getMembers() > 0 && welcome.getMembers() < settings.endpoints().size();
    if (offered != 0 && offered != epoch && offered != verified && (epoch != 0 || isSmall)) {
      suspect = offered;
      suspectAt = leader;
      settings.endpoints().stream()
          .filter(other -> !other.equals(leader.direct()))
          .map(probes)
          .forEach(asking::add);
      if (isVerifying()) {
        return false;
      }
    }
    if (isNew(offered)) {
      LOG.warn(
          "The cluster at {} was reinitialized or restored: its epoch is {}, not {}. Data may be"
              + " missing, versions and fencing tokens may repeat, and all leases are lost",
          leader,
          Long.toHexString(offered),
          Long.toHexString(epoch));
      onReset.run();
    }
    epoch = offered == 0 ? epoch : offered;
    verified = 0;
    return true;
  }

  boolean isVerifying() {
    return !asking.isEmpty();
  }

  boolean isDone(long now) {
    return asking.stream().allMatch(probe -> probe.isDone(now));
  }

  /** Ends a verification. Returns the conflict if another cluster is running, or null. */
  @Nullable Failure finish() {
    Failure conflict = null;
    for (Probe probe : asking) {
      Welcome other = probe.finish();
      // A leftover of a former cluster has no leader, and does no harm.
      if (other != null
          && other.hasLeader()
          && other.getEpoch() != 0
          && other.getEpoch() != suspect) {
        conflict =
            new Failure(
                Kind.WRONG_CLUSTER,
                ("the endpoints belong to two clusters with the same name: %s has epoch %x, %s has"
                        + " epoch %x. Stop the one that was started by mistake")
                    .formatted(suspectAt, suspect, probe.endpoint(), other.getEpoch()));
      }
    }
    asking.clear();
    verified = conflict == null ? suspect : 0;
    return conflict;
  }

  void close() {
    asking.forEach(Probe::finish);
    asking.clear();
  }
}
