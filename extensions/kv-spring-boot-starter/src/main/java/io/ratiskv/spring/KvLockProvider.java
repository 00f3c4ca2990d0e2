package io.ratiskv.spring;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.PutResult;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.Utils;

/**
 * ShedLock's locks. Each is a key that names the machine, and exists for the time that the job
 * says, not for as long as a process lives: a job that was quick stays locked for machines whose
 * clocks are late.
 */
record KvLockProvider(KvClient kv, String prefix) implements ExtensibleLockProvider {
  @Override
  public Optional<SimpleLock> lock(LockConfiguration lock) {
    return put(lock, lock.getLockAtMostUntil(), If.absent());
  }

  /** Returns the lock as it is from now on; empty if the condition doesn't hold. */
  private Optional<SimpleLock> put(LockConfiguration lock, Instant end, If condition) {
    long millis = Math.max(1, Duration.between(ClockProvider.now(), end).toMillis());
    Expiry expiry = Expiry.after(Duration.ofMillis(millis));
    PutResult put = kv.put(prefix + lock.getName(), Utils.getHostname(), expiry, condition);
    return put.applied() ? Optional.of(new Held(lock, put.version())) : Optional.empty();
  }

  private final class Held extends AbstractSimpleLock {
    /** Whether nobody else has taken the lock meanwhile. */
    private final If isOurs;

    Held(LockConfiguration lock, long version) {
      super(lock);
      isOurs = If.version(version);
    }

    @Override
    protected void doUnlock() {
      // A job that was interrupted at shutdown must still release its lock.
      boolean interrupted = Thread.interrupted();
      try {
        release();
      } finally {
        if (interrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }

    private void release() {
      Instant earliest = lockConfiguration.getLockAtLeastUntil();
      if (earliest.isAfter(ClockProvider.now())) {
        var unused = put(lockConfiguration, earliest, isOurs);
      } else {
        var unused = kv.delete(prefix + lockConfiguration.getName(), isOurs);
      }
    }

    @Override
    protected Optional<SimpleLock> doExtend(LockConfiguration longer) {
      return put(longer, longer.getLockAtMostUntil(), isOurs);
    }
  }
}
