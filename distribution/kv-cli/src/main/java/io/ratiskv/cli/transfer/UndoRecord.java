package io.ratiskv.cli.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.transfer.UndoPass.Stopped;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Supplier;

/**
 * Records how far an undo has come, in a progress key that each of its commits writes. If the
 * access rules or a full store reject that key, an {@link UndoFile} takes over. Not thread-safe.
 */
final class UndoRecord implements AutoCloseable {
  /** The condition and the operation that the progress key adds to a commit. */
  static final int PARTS = 2;

  private static final String PREFIX = "ratiskv/undo/";

  /** How many keys of the {@link UndoSteps} are done, and whether a changed one was skipped. */
  record Position(int keys, boolean hasSkipped) {
    static final Position START = new Position(0, false);

    static Position parse(String text, int allKeys, String place) {
      if (!text.matches("0\\d{9} [01]") || Integer.parseInt(text, 0, 10, 10) > allKeys) {
        throw new Stopped("the record of this undo is corrupt: delete " + place);
      }
      return new Position(Integer.parseInt(text, 0, 10, 10), text.endsWith("1"));
    }

    Position max(Position other) {
      return new Position(Math.max(keys, other.keys), hasSkipped || other.hasSkipped);
    }

    /** Returns a text of constant length, so that an update needs no space. */
    String text() {
      return String.format(Locale.ROOT, "%010d %d", keys, hasSkipped ? 1 : 0);
    }
  }

  private final Shell shell;
  private final KvClient kv;
  private final int allKeys;
  private final String key;
  private final UndoFile file;
  private Position position = Position.START;
  private long keyVersion;
  private boolean isDenied;
  private boolean isFull;

  UndoRecord(Shell shell, KvClient kv, UndoPlan plan, UndoSteps steps) {
    this.shell = shell;
    this.kv = kv;
    allKeys = plan.keys();
    String id = "%016x".formatted(plan.hash(steps.keys(0, allKeys).toArray()));
    key = PREFIX + id;
    file = new UndoFile(shell, id);
  }

  static boolean isKey(byte[] name) {
    return new String(name, ISO_8859_1).startsWith(PREFIX);
  }

  /** Returns what earlier runs have done. Call it once, before any commit. */
  Position read() {
    position = file.read(kv, allKeys);
    try {
      GetResult stored = kv.get(key);
      keyVersion = stored.version();
      position = position.max(Position.parse(stored.valueAsString(position.text()), allKeys, key));
    } catch (AccessDeniedException e) {
      isDenied = true;
    }
    if (position.hasSkipped()) {
      shell.note("an earlier run of this undo has skipped changed keys");
    }
    return position;
  }

  /**
   * Commits writes together with the position after them. Returns whether their conditions held.
   *
   * @throws Stopped if another run has advanced the record
   */
  boolean commit(Supplier<Transaction> writes, Position after, Duration timeout) {
    KvClient timed = kv.withTimeout(timeout);
    boolean isOnly = position.keys() == 0 && after.keys() == allKeys;
    Position next = position.max(after);
    boolean isApplied = isOnly ? timed.commit(writes.get()).applied() : send(timed, writes, next);
    if (!isApplied && !isDenied && kv.get(key).version() != keyVersion) {
      throw new Stopped("another undo of these lines has taken over");
    }
    position = isApplied ? next : position;
    return isApplied;
  }

  private boolean send(KvClient timed, Supplier<Transaction> writes, Position next) {
    if (isDenied) {
      return file.commit(timed, writes.get(), next);
    }
    Transaction transaction = writes.get().when(key, If.version(keyVersion));
    if (isFull) {
      boolean isApplied = file.commit(timed, transaction.delete(key), next);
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
      return send(timed, writes, next);
    }
  }

  /** Deletes the record of a complete undo, or warns. */
  void remove() {
    try {
      if (keyVersion != 0) {
        kv.delete(key);
      }
      file.clear();
    } catch (KvException e) {
      shell.note("warning: the undo is complete, but " + key + " may remain: " + e.getMessage());
    }
  }

  @Override
  public void close() {
    file.close();
  }
}
