package io.ratiskv.service.security;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The digests of the access rules that were in effect during the last minute. Thread-safe. */
final class RecentDigests {
  private static final long PERIOD_NANOS = Duration.ofMinutes(1).toNanos();

  /** When each digest was last in effect, oldest first. */
  private final Map<Long, Long> seenNanos = new LinkedHashMap<>();

  /** Records the digest of the rules in effect. Call it regularly, even without a change. */
  synchronized void add(long digest, long nowNanos) {
    seenNanos.remove(digest);
    seenNanos.values().removeIf(seen -> nowNanos - seen > PERIOD_NANOS);
    seenNanos.put(digest, nowNanos);
  }

  /** Returns the digests, of which the last is the current one. */
  synchronized List<Long> list() {
    return List.copyOf(seenNanos.keySet());
  }
}
