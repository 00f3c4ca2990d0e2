package io.ratiskv.redis;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.If;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import io.ratiskv.redis.Executor.Work;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands without reading their keys. The commands become the operations of one
 * transaction, so they are atomic and cannot conflict with other writers.
 *
 * <p>A single command may test whether one key exists. It is then executed twice, once for each
 * branch of the transaction, and the servers choose the branch.
 */
final class UnreadKeys implements Keys {
  private final long now = System.currentTimeMillis();
  private final Transaction transaction = new Transaction();

  /** Whether each key exists, for the keys where that is known. */
  private final Map<ByteBuffer, Boolean> known = new HashMap<>();

  private boolean mayAsk;
  private @Nullable ByteBuffer asked;

  /** The number of operations in the transaction branch that is being built. */
  private int operations;

  private boolean hasWrites;

  /** The reply if all conditions of the transaction hold. */
  private Reply reply = Reply.NOTHING;

  /** The reply if a condition fails: a watched key has changed, or the tested key is missing. */
  private Reply otherwise = Reply.NIL_ARRAY;

  private @Nullable TransactionResult result;

  private UnreadKeys(Work work) {
    work.watched()
        .forEach((key, version) -> transaction.when(Call.bytesOf(key), If.version(version)));
    mayAsk = work.calls().size() == 1 && work.watched().isEmpty();
  }

  /** Translates commands to a transaction; returns null if they need a read or write nothing. */
  static @Nullable UnreadKeys execute(Work work) {
    UnreadKeys keys = new UnreadKeys(work);
    try {
      keys.reply = work.run(keys);
      if (keys.asked != null) {
        keys.transaction.otherwise();
        keys.known.clear();
        keys.known.put(keys.asked, false);
        keys.operations = 0;
        keys.otherwise = work.run(keys);
      }
    } catch (UnreadException e) {
      return null;
    }
    return keys.hasWrites ? keys : null;
  }

  Transaction transaction() {
    return transaction;
  }

  Reply committed(TransactionResult how) {
    result = how;
    return how.applied() ? reply : otherwise;
  }

  @Override
  public long now() {
    return now;
  }

  @Override
  public boolean exists(byte[] name) {
    ByteBuffer key = ByteBuffer.wrap(name);
    Boolean exists = known.get(key);
    if (exists != null) {
      return exists;
    }
    if (!mayAsk || operations > 0) {
      throw new UnreadException();
    }
    mayAsk = false;
    asked = key;
    transaction.when(name, If.exists());
    known.put(key, true);
    return true;
  }

  @Override
  public void put(byte[] key, byte[] value, long expiresAt) {
    if (expiresAt <= now) {
      var _ = delete(key);
      return;
    }
    transaction.put(key, value);
    var _ = wrote(key, true);
    if (expiresAt != NEVER) {
      transaction.expire(key, expiry(expiresAt));
      operations++;
    }
  }

  @Override
  public void expire(byte[] key, long expiresAt) {
    if (expiresAt <= now) {
      var _ = delete(key);
      return;
    }
    if (ByteBuffer.wrap(key).equals(asked)) {
      // Setting an expiry alone keeps the version, so a concurrent read-modify-write would restore
      // the old expiry. An empty append changes the version.
      var _ = append(key, NOTHING);
    }
    transaction.expire(key, expiry(expiresAt));
    operations++;
  }

  @Override
  public LongSupplier delete(byte[] key) {
    transaction.delete(key);
    return wrote(key, false);
  }

  @Override
  public LongSupplier append(byte[] key, byte[] tail) {
    transaction.append(key, tail);
    return wrote(key, true);
  }

  @Override
  public LongSupplier increment(byte[] key, long delta) {
    transaction.increment(key, delta);
    return wrote(key, true);
  }

  private LongSupplier wrote(byte[] key, boolean existsNow) {
    known.put(ByteBuffer.wrap(key), existsNow);
    hasWrites = true;
    int position = operations++;
    return () -> requireNonNull(result, "an answer is used before the commit").number(position);
  }
}
