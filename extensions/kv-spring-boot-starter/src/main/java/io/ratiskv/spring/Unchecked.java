package io.ratiskv.spring;

import io.ratiskv.client.KvClient;
import io.ratiskv.internal.OperatorCalls;

/** Exempts caches, web sessions and ShedLock from the rule against plain calls in a transaction. */
final class Unchecked {
  private Unchecked() {}

  /**
   * Returns a view of the client that the function of {@code transact} may use without {@code
   * tx.outside}. Its calls take effect immediately, and once per attempt.
   */
  static KvClient view(KvClient kv) {
    return OperatorCalls.<KvClient, Object>get().unchecked(kv);
  }
}
