package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.service.diagnostics.Client;
import io.ratiskv.service.diagnostics.FailedCondition;
import io.ratiskv.statemachine.core.Reply;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Finds the keys of compare-and-set loops that read through one client and write through another,
 * as HTTP requests behind a load balancer do.
 *
 * <p>Such a loop keeps failing if its gets overtake pending writes, and only the leader can tell
 * the reading client. A key is <em>contended</em> for a second after a client has failed there for
 * the second time within a second, with a new expectation that cannot come from its own reads.
 *
 * <p>Thread-safe. Correctness never depends on this class, so keys may share a slot, and one of two
 * concurrent updates may be lost.
 */
final class ContendedKeys {
  static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int SLOTS = 1024;

  /**
   * A failed comparison.
   *
   * @param hash what it is found by
   * @param expectation a hash of the version or value that it expected
   * @param readVersion the highest version of the key that its client has read during this series
   *     of conflicts; 0 for none
   */
  private record Conflict(int hash, int expectation, long nanos, long readVersion) {}

  /** The conflicts of the last second. */
  private static final class Table {
    private final AtomicReferenceArray<@Nullable Conflict> slots =
        new AtomicReferenceArray<>(SLOTS);

    void put(Conflict conflict) {
      slots.set(Math.floorMod(conflict.hash, SLOTS), conflict);
    }

    @Nullable Conflict get(int hash, long now) {
      Conflict last = slots.get(Math.floorMod(hash, SLOTS));
      return last != null && last.hash == hash && now - last.nanos < MEMORY_NANOS ? last : null;
    }
  }

  private final Table byClientAndKey = new Table();
  private final Table contended = new Table();
  private final LongSupplier nanoTime;
  private volatile long lastConflictNanos;

  ContendedKeys(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.lastConflictNanos = nanoTime.getAsLong() - MEMORY_NANOS;
  }

  /** Returns what records the conflicts in the reply to a batch. It keeps only the encoded form. */
  Consumer<Reply> observer(Object client, List<Operation> batch, ByteString encoded) {
    for (Operation operation : batch) {
      for (Condition condition : operation.getTransaction().getWhenList()) {
        if (compares(condition)) {
          return reply -> FailedCondition.of(encoded, reply).forEach(each -> add(client, each));
        }
      }
    }
    return Client.NO_OBSERVER;
  }

  private static boolean compares(Condition condition) {
    return condition.getKind() == Condition.Kind.VALUE_IS
        || (condition.getKind() == Condition.Kind.VERSION_IS && condition.getNumber() != 0);
  }

  /** Returns whether the transaction's second branch reads or writes the key itself. */
  private static boolean isHandled(FailedCondition failed) {
    ByteString key = failed.condition().getKey();
    return failed.transaction().getOtherwiseList().stream()
        .anyMatch(each -> each.getKey().equals(key));
  }

  private void add(Object client, FailedCondition failed) {
    Condition condition = failed.condition();
    if (!compares(condition) || isHandled(failed)) {
      return;
    }
    long now = nanoTime.getAsLong();
    int hash = hash(client, condition.getKey());
    int expectation = Objects.hash(condition.getNumber(), condition.getValue());
    Conflict last = byClientAndKey.get(hash, now);
    long readVersion = last == null ? 0 : last.readVersion;
    byClientAndKey.put(new Conflict(hash, expectation, now, readVersion));
    boolean wasReadElsewhere = readVersion == 0 || readVersion < condition.getNumber();
    if (last != null && last.expectation != expectation && wasReadElsewhere) {
      contended.put(new Conflict(condition.getKey().hashCode(), expectation, now, 0));
    }
    lastConflictNanos = now;
  }

  /**
   * Records which version of a key a client has read, and returns whether to report the key as
   * contended. A client that has just failed there needs no report.
   */
  boolean read(Object client, ByteString key, long version) {
    long now = nanoTime.getAsLong();
    if (now - lastConflictNanos >= MEMORY_NANOS) {
      return false;
    }
    Conflict own = byClientAndKey.get(hash(client, key), now);
    if (own != null && own.readVersion < version) {
      byClientAndKey.put(new Conflict(own.hash, own.expectation, own.nanos, version));
    }
    return own == null && contended.get(key.hashCode(), now) != null;
  }

  private static int hash(Object client, ByteString key) {
    return 31 * client.hashCode() + key.hashCode();
  }
}
