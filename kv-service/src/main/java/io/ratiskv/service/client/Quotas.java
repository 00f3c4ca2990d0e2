package io.ratiskv.service.client;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.RateLimit;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.ratis.thirdparty.com.google.common.collect.EnumMultiset;
import org.apache.ratis.thirdparty.com.google.common.collect.Multiset;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits each principal's open streams and request rate. Anonymous clients are exempt, because they
 * all share one principal. So are servers, which apply the limits to their own HTTP callers.
 * Thread-safe.
 */
public final class Quotas {
  private static final Logger LOG = LoggerFactory.getLogger(Quotas.class);

  /** Above this many principals, those without open streams are evicted, resetting their burst. */
  private static final int MAX_TRACKED = 10_000;

  /** How far the batches ahead of a renewal may overdraw the quota, beyond two full batches. */
  private static final long OVERDRAFT_SECONDS = 10;

  /**
   * What a stream is for. The limit applies to each kind separately, so that open views displace
   * neither other calls nor their own reads.
   */
  enum Kind {
    ORDINARY,
    VIEW,
    VIEW_READ,
    ANNOUNCEMENTS
  }

  private final ClientLimits limits;
  private final LongSupplier nanoClock;

  /** The usage of each principal, by id. Guarded by this. */
  final Map<String, Use> uses = new HashMap<>();

  /** Guarded by this. */
  private long nextWarningNanos;

  public Quotas(ClientLimits limits, LongSupplier nanoClock) {
    this.limits = limits;
    this.nanoClock = nanoClock;
    this.nextWarningNanos = nanoClock.getAsLong();
  }

  /** Counts a new stream, or returns null if the principal is at its stream limit. */
  @Nullable Use begin(Principal principal) {
    return begin(principal, Kind.ORDINARY);
  }

  synchronized @Nullable Use begin(Principal principal, Kind kind) {
    if (principal.id().isEmpty() || principal.role() == Role.PEER) {
      return new Use(0);
    }
    if (uses.size() > MAX_TRACKED) {
      uses.values().removeIf(use -> use.streams.isEmpty());
    }
    Use use = uses.computeIfAbsent(principal.id(), id -> new Use(limits.requestsPerSecond()));
    if (use.streams.count(kind) == limits.streams()) {
      if (kind == Kind.ORDINARY) {
        warn(principal);
      }
      return null;
    }
    use.streams.add(kind);
    return use;
  }

  /** Logs that a principal is at its stream limit, at most once a minute for all principals. */
  private void warn(Principal principal) {
    long now = nanoClock.getAsLong();
    if (now - nextWarningNanos >= 0) {
      nextWarningNanos = now + TimeUnit.MINUTES.toNanos(1);
      LOG.warn(
          "rejecting calls of {}: it has {} clients, scans and watches, the limit set by"
              + " max-clients-per-principal. Raise the limit, or issue more certificates",
          principal,
          limits.streams());
    }
  }

  /** Counts a request that has no stream. Returns false if it exceeds the principal's quota. */
  public boolean tryAcquireRequest(Principal principal) {
    Use use = begin(principal);
    if (use == null) {
      return false;
    }
    end(use);
    return use.tryAcquireRequest();
  }

  void end(Use use) {
    end(use, Kind.ORDINARY);
  }

  synchronized void end(Use use, Kind kind) {
    use.streams.remove(kind);
  }

  /** Returns the maximum number of open streams per principal. */
  int limit() {
    return limits.streams();
  }

  /** The stream count and rate limiter of one principal. */
  final class Use {
    /** The allowed requests per second, or 0 for no limit. */
    final int perSecond;

    /** The number of open streams of each kind. Guarded by the enclosing {@link Quotas}. */
    private final Multiset<Kind> streams = EnumMultiset.create(Kind.class);

    /** Null if there is no limit. Guarded by this, as is the next field. */
    private final @Nullable RateLimit operations;

    /** The requests that keep sessions and leases alive, which other calls must not displace. */
    private final @Nullable RateLimit upkeep;

    private Use(int perSecond) {
      this.perSecond = perSecond;
      operations = perSecond == 0 ? null : new RateLimit(perSecond, nanoClock.getAsLong());
      upkeep = perSecond == 0 ? null : new RateLimit(perSecond, nanoClock.getAsLong());
    }

    /** Counts a request of one operation, or returns false if it exceeds the rate limit. */
    boolean tryAcquireRequest() {
      return tryAcquire(1, false);
    }

    /**
     * Counts the operations of a request, or returns false if no quota is left. A request may take
     * more than is left, and later ones then wait longer. A burst may use one second's quota.
     *
     * @param precedesRenewal whether a lease's renewal waits for this request
     */
    boolean tryAcquire(int count, boolean precedesRenewal) {
      long overdraft = OVERDRAFT_SECONDS * perSecond + 2L * Limits.MAX_BATCH_OPERATIONS;
      return operations == null || spend(operations, count, precedesRenewal ? overdraft : 0);
    }

    /** Counts a request of a session or a batch of renewals, or returns false if it is too many. */
    boolean tryAcquireUpkeep() {
      return upkeep == null || spend(upkeep, 1, 0);
    }

    private synchronized boolean spend(RateLimit quota, int count, long overdraft) {
      long now = nanoClock.getAsLong();
      boolean isAvailable = quota.available(now) + overdraft > 0;
      if (isAvailable) {
        quota.take(count, now);
      }
      return isAvailable;
    }
  }
}
