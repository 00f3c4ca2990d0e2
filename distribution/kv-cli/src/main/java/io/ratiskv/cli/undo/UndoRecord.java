package io.ratiskv.cli.undo;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import io.ratiskv.protocol.Limits;
import java.time.Duration;
import java.util.function.IntConsumer;

/**
 * Commits the writes of an undo, each time with a progress key that records its position. If the
 * access rules or a full store reject that key, an {@link UndoFile} takes over. The record outlasts
 * the undo, so that another run restores nothing again. Not thread-safe.
 */
final class UndoRecord implements AutoCloseable {
  private final Shell shell;
  private final KvClient kv;
  private final UndoPlan plan;
  private final String key;
  private final UndoFile file;
  private UndoPosition position = UndoPosition.START;
  private long keyVersion;
  private boolean isDenied;
  private boolean isFull;

  UndoRecord(Shell shell, KvClient kv, UndoPlan plan, UndoSteps steps) {
    this.shell = shell;
    this.kv = kv;
    this.plan = plan;
    String id = "%016x".formatted(plan.hash(steps.keys(0, plan.keys()).toArray()));
    key = ProgressKey.of(id);
    file = new UndoFile(shell, id);
  }

  /** Returns the position of earlier runs, and passes on their early keys. Call it once, first. */
  UndoPosition read(IntConsumer earlyKeys) {
    position = file.read(kv, plan.keys(), earlyKeys);
    try {
      GetResult stored = kv.get(key);
      keyVersion = stored.version();
      String text = stored.valueAsString(position.text());
      position = position.max(UndoPosition.parse(text, plan.keys(), key));
    } catch (AccessDeniedException e) {
      isDenied = true;
    }
    if (position.hasSkipped()) {
      shell.note("an earlier run of this undo has skipped changed keys");
    }
    return position;
  }

  /**
   * Restores keys, and records the position after them. Returns whether their conditions held.
   *
   * @param after {@link UndoPosition#START} for early keys, which follow a commit that did not fit
   * @throws UndoStoppedException if another run has advanced the record
   */
  boolean commit(int[] keys, UndoPosition after, Duration timeout) {
    UndoPosition next = position.max(after);
    if (keys.length == 0 && next.equals(position)) {
      return true;
    }
    int[] early = after.keys() == 0 ? keys : new int[0];
    boolean isApplied = send(kv.withTimeout(timeout), keys, next, early);
    if (!isApplied && !isDenied && kv.get(key).version() != keyVersion) {
      throw new UndoStoppedException("another undo of these lines has taken over");
    }
    position = isApplied ? next : position;
    return isApplied;
  }

  private boolean send(KvClient timed, int[] keys, UndoPosition next, int[] early) {
    if (isDenied) {
      return file.commit(timed, transaction(keys), next, early);
    }
    Transaction transaction = transaction(keys).when(key, If.version(keyVersion));
    if (isFull) {
      boolean isApplied = file.commit(timed, transaction.delete(key), next, early);
      keyVersion = isApplied ? 0 : keyVersion;
      return isApplied;
    }
    try {
      TransactionResult result = timed.commit(transaction.put(key, next.text()));
      keyVersion = result.applied() ? result.version() : keyVersion;
      return result.applied();
    } catch (AccessDeniedException | LimitExceededException e) {
      if (e.outcome() != Outcome.NOT_APPLIED) {
        throw e;
      }
      isDenied = e instanceof AccessDeniedException;
      isFull = !isDenied;
      return send(timed, keys, next, early);
    }
  }

  private Transaction transaction(int[] keys) {
    Transaction transaction = new Transaction();
    for (int each : keys) {
      byte[] name = plan.name(each);
      transaction.when(name, If.version(plan.expectedVersion(each)));
      if (plan.expectedVersion(each) != 0) { // A missing key has no lease.
        transaction.when(name, If.notLeased());
      }
      long ttlMillis = plan.ttlMillis(each);
      if (ttlMillis <= 0) {
        transaction.delete(name);
      } else if (plan.hadTtl(each)) {
        Duration ttl = Duration.ofMillis(Math.min(ttlMillis, Limits.MAX_EXPIRY_MILLIS));
        transaction.put(name, plan.earlierValue(each), Expiry.after(ttl));
      } else {
        transaction.put(name, plan.earlierValue(each));
      }
    }
    return transaction;
  }

  /** Moves the record of a complete undo from its file to the store, if that now accepts it. */
  void finish() {
    if (file.isEmpty()) {
      return;
    }
    try {
      if (!isDenied) {
        kv.put(key, position.text());
        file.close(true);
        return;
      }
    } catch (KvException e) {
      // The file is still complete.
    }
    shell.note("only " + file.path() + " records this undo, so do not run it again elsewhere");
  }

  @Override
  public void close() {
    file.close(false);
  }
}
