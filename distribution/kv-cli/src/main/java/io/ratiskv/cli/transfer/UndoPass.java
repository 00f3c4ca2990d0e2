package io.ratiskv.cli.transfer;

import io.ratiskv.cli.transfer.UndoPlan.Target;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.Transaction;
import io.ratiskv.protocol.Limits;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Compares each key of an {@link UndoPlan} with the cluster, and optionally restores it. Works in
 * groups of keys, with one read and one conditional transaction for each. Not thread-safe.
 */
final class UndoPass {
  /** A key takes up to two conditions and two operations. */
  private static final int GROUP_KEYS = 250;

  private static final int GROUP_BYTES = 256 << 10;

  enum Verdict {
    RESTORE,
    /** The key already has its earlier value, as it does after an undo. */
    DONE,
    /** The key is gone, and its earlier TTL has run out. */
    EXPIRED,
    CHANGED,
    /** The key has a lease, or had one before the changes. */
    LEASED
  }

  private final KvClient kv;
  private final boolean writes;
  private final Progress progress;
  private final BiConsumer<Target, GetResult> onChanged;
  private final long[] counts = new long[Verdict.values().length];
  private final List<Target> group = new ArrayList<>();
  private long groupBytes;
  private boolean mayHaveWritten;

  /**
   * Creates a pass.
   *
   * @param onChanged receives each key that has changed since, with its current state
   */
  UndoPass(
      KvClient kv, boolean writes, Progress progress, BiConsumer<Target, GetResult> onChanged) {
    this.kv = kv;
    this.writes = writes;
    this.progress = progress;
    this.onChanged = onChanged;
  }

  /** Handles all keys. Throws the {@link KvException} of a failed call. */
  void run(UndoPlan plan) throws IOException {
    plan.forEach(this::add);
    flush();
  }

  @SuppressWarnings("EnumOrdinal")
  long count(Verdict verdict) {
    return counts[verdict.ordinal()];
  }

  boolean mayHaveWritten() {
    return mayHaveWritten;
  }

  private void add(Target target) {
    ChangeLine line = target.first();
    long bytes = 4L * line.key().length + line.previous().value().length + line.valueBytes();
    if (group.size() == GROUP_KEYS || groupBytes + bytes > GROUP_BYTES) {
      flush();
    }
    group.add(target);
    groupBytes += bytes;
  }

  private void flush() {
    // A failed condition means that a key has just changed, so the next round excludes it.
    List<Target> left = restorable(group);
    while (writes && !left.isEmpty() && !commit(left)) {
      left = restorable(left);
    }
    add(Verdict.RESTORE, left.size());
    group.clear();
    groupBytes = 0;
  }

  @SuppressWarnings("EnumOrdinal")
  private void add(Verdict verdict, int keys) {
    counts[verdict.ordinal()] += keys;
    progress.add(keys);
  }

  /** Returns the keys that can be restored, and counts the others. */
  private List<Target> restorable(List<Target> targets) {
    List<GetResult> current =
        targets.isEmpty()
            ? List.of()
            : kv.getAllBinary(targets.stream().map(target -> target.first().key()).toList());
    List<Target> restorable = new ArrayList<>();
    for (int i = 0; i < targets.size(); i++) {
      Verdict verdict = judge(targets.get(i), current.get(i));
      if (verdict == Verdict.RESTORE) {
        restorable.add(targets.get(i));
      } else {
        add(verdict, 1);
      }
      if (verdict == Verdict.CHANGED) {
        onChanged.accept(targets.get(i), current.get(i));
      }
    }
    return restorable;
  }

  private static Verdict judge(Target target, GetResult current) {
    ChangeLine first = target.first();
    if (first.wasLeased() || current.leased()) {
      return Verdict.LEASED;
    }
    boolean shouldExist = ttlMillis(first) > 0;
    if (!shouldExist && !current.found()) {
      return first.previousVersion() == 0 ? Verdict.DONE : Verdict.EXPIRED;
    }
    // The version comes first, because a change may have replaced only the TTL.
    if (current.version() == target.expectedVersion()) {
      return Verdict.RESTORE;
    }
    boolean isRestored =
        shouldExist
            && current.found()
            && Arrays.equals(current.value(), first.previous().value())
            && current.expiresAfter().isEmpty() == (first.expiryMillis() == ChangeLine.NEVER);
    return isRestored ? Verdict.DONE : Verdict.CHANGED;
  }

  /** Returns how long the key would still live without its changes; 0 or less if it would not. */
  private static long ttlMillis(ChangeLine first) {
    return first.previousVersion() == 0 ? 0 : first.expiryMillis() - System.currentTimeMillis();
  }

  private boolean commit(List<Target> targets) {
    Transaction transaction = new Transaction();
    for (Target target : targets) {
      ChangeLine first = target.first();
      transaction.when(first.key(), If.version(target.expectedVersion()), If.notLeased());
      long ttlMillis = ttlMillis(first);
      if (ttlMillis <= 0) {
        transaction.delete(first.key());
      } else if (first.expiryMillis() == ChangeLine.NEVER) {
        transaction.put(first.key(), first.previous().value());
      } else {
        Duration ttl = Duration.ofMillis(Math.min(ttlMillis, Limits.MAX_EXPIRY_MILLIS));
        transaction.put(first.key(), first.previous().value(), Expiry.after(ttl));
      }
    }
    try {
      boolean isApplied = kv.commit(transaction).applied();
      mayHaveWritten |= isApplied;
      return isApplied;
    } catch (KvException e) {
      mayHaveWritten |= e.outcome() != Outcome.NOT_APPLIED;
      throw e;
    }
  }
}
