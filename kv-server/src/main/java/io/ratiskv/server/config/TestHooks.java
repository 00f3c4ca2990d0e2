package io.ratiskv.server.config;

import io.ratiskv.ratis.PeerGate;
import java.util.function.Predicate;

/**
 * All the ways in which tests change a server's behaviour. The system properties are not settings,
 * and may change in any release.
 *
 * @param isConnected simulates partitions; see {@link PeerGate#PeerGate(Predicate)}
 * @param skipsFormerClusterCheck whether the first start of a single server omits the three seconds
 *     in which it listens for a former cluster
 */
public record TestHooks(Predicate<String> isConnected, boolean skipsFormerClusterCheck) {
  /** The system property that sets {@link #skipsFormerClusterCheck}. */
  public static final String SKIP_FORMER_CLUSTER_CHECK = "kv.test.skip.former.cluster.check";

  /** Returns the hooks for a server that starts now. */
  public static TestHooks of(Predicate<String> isConnected) {
    return new TestHooks(isConnected, Boolean.getBoolean(SKIP_FORMER_CLUSTER_CHECK));
  }
}
