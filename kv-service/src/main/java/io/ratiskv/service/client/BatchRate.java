package io.ratiskv.service.client;

import io.ratiskv.protocol.RateLimit;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Refusal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rate limit to the batches of one stream. They are applied in order, so a rejected
 * batch holds up all later ones. Those are rejected without using the quota. If one of them renews
 * a lease, the retries of the batches before it may overdraw the quota. Not thread-safe.
 */
final class BatchRate {
  private final Authorizer access;

  /** The session that the next two fields refer to. */
  private long session;

  /** The sequence number of the batch that must be retried first; 0 if there is none. */
  private long rejected;

  /** The highest sequence number of a batch with a renewal; 0 if there is none. */
  private long renewal;

  BatchRate(Authorizer access) {
    this.access = access;
  }

  /**
   * Counts a batch, and returns a refusal or null.
   *
   * @param operations the batch's operations; may be empty if the principal has no rate limit
   */
  Refusal.@Nullable Builder check(Batch batch, List<Operation> operations) {
    if (access.rateLimit() == 0) {
      return access.checkStreamLimit();
    }
    if (batch.getSession() != session) {
      session = batch.getSession();
      rejected = 0;
      renewal = 0;
    }
    long sequence = batch.getSequence();
    if (operations.stream().anyMatch(each -> each.getKind() == Operation.Kind.RENEW_LEASE)) {
      renewal = Math.max(renewal, sequence);
    }
    if (rejected != 0 && batch.getFirstUnanswered() <= rejected && rejected < sequence) {
      return access.rateExceeded();
    }
    int cost = operations.stream().mapToInt(RateLimit::cost).sum();
    Refusal.Builder refusal =
        cost == 0 ? access.checkUpkeepRate() : access.checkRateLimit(cost, sequence <= renewal);
    rejected = refusal == null ? 0 : sequence;
    return refusal;
  }
}
