package io.ratiskv.recipes;

import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Lease;
import io.ratiskv.client.RequestId;
import io.ratiskv.client.Resolution;
import io.ratiskv.client.Scan;
import io.ratiskv.internal.ClientLog;
import java.time.Duration;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A claim on a job that no worker has received yet. The claim itself counts the attempt, so that a
 * crash is counted; counting after delivery would also cost every job another round trip. Unless
 * the claim is kept, closing this object reverts that count and then releases the job. Not
 * thread-safe.
 */
final class PendingClaim implements AutoCloseable {
  private static final ClientLog LOG = ClientLog.of(PendingClaim.class);

  /** The timeout of each call that withdraws a claim; long enough for a failover. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /**
   * Bounds the search for a claimed job. A selector examines at most 10,000 keys, so the job is
   * near the start of the range.
   */
  private static final int MAX_SEARCHED_KEYS = 50_000;

  private final KvClient kv;

  /** The keys among which the job is selected. */
  private final KeyRange range;

  private final Lease lease;

  /** The key of the claimed job; null while it is unknown. */
  private @Nullable String job;

  /** The version of the claim; 0 while none is known. */
  private long version;

  /** The id of a claim request whose outcome is unknown; null if there is none. */
  private @Nullable RequestId unresolved;

  private boolean isKept;

  PendingClaim(KvClient kv, KeyRange range, Lease lease) {
    this.kv = kv;
    this.range = range;
    this.lease = lease;
  }

  Lease lease() {
    return lease;
  }

  /** Sends a request that may claim a job, and records its id if the outcome is unknown. */
  <R extends @Nullable Object> R send(Supplier<R> call) {
    try {
      return call.get();
    } catch (KvException e) {
      unresolved = e.requestId().orElse(null);
      throw e;
    }
  }

  void claimed(String claimedJob, long claimVersion) {
    job = claimedJob;
    version = claimVersion;
  }

  /** Transfers ownership of the claim and its lease to the caller. */
  void keep() {
    isKept = true;
  }

  /**
   * Withdraws the claim unless it was kept. Waits up to {@link Recipes#CLEANUP}, even on an
   * interrupted thread. The withdrawal runs on a separate thread, so that it survives further
   * interrupts and outlasts a failover.
   */
  @Override
  public void close() {
    if (isKept) {
      return;
    }
    if (version == 0 && unresolved == null) {
      Recipes.close(lease, Recipes.CLEANUP);
      return;
    }
    Thread withdrawal =
        Thread.ofPlatform().daemon().name("kv withdrawal of a job claim").start(this::withdraw);
    Recipes.join(withdrawal, Deadline.after(Recipes.CLEANUP));
  }

  private void withdraw() {
    KvClient patient = kv.withTimeout(TIMEOUT);
    try {
      if (unresolved != null && patient.resolve(unresolved) instanceof Resolution.Applied applied) {
        version = applied.version();
      }
      String counter = version == 0 ? null : counter(patient);
      if (counter != null) {
        uncount(patient, counter);
      }
    } catch (KvException e) {
      LOG.debug("Could not withdraw the claim of an undelivered job; it counts as a crash", e);
    } finally {
      Recipes.close(lease, Recipes.CLEANUP);
    }
  }

  /** Returns the key that counts the claims of the job; null if no job was claimed. */
  private @Nullable String counter(KvClient client) {
    if (job != null) {
      return job + JobKeys.TRIES;
    }
    try (Stream<Entry> first = client.scan(Scan.of(range).keysOnly().limit(MAX_SEARCHED_KEYS))) {
      return first
          .filter(entry -> entry.version() == version)
          .map(Entry::keyAsString)
          .filter(key -> key.endsWith(JobKeys.TRIES))
          .findFirst()
          .orElse(null);
    }
  }

  /** Decrements the claim counter. Never enlarges the value, so that it works in a full store. */
  private void uncount(KvClient client, String counter) {
    GetResult count = client.get(counter);
    if (count.version() != version) {
      return;
    }
    long earlier = Long.parseLong(count.valueAsString()) - 1;
    if (earlier == 0) {
      var _ = client.delete(counter, If.version(version));
    } else {
      var _ = client.put(counter, Long.toString(earlier), JobClaims.TRIES_TTL, If.version(version));
    }
  }
}
