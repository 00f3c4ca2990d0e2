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
 * Keys that nobody has read. What commands do with them becomes operations of one transaction, so
 * nobody else can come in between.
 *
 * <p>A single command may ask whether one key exists. Then it is executed twice, once for each
 * case, and the servers choose.
 */
final class UnreadKeys implements Keys {
  private final long now = System.currentTimeMillis();
  private final Transaction transaction = new Transaction();

  /** What is known of keys: whether they exist. */
  private final Map<ByteBuffer, Boolean> known = new HashMap<>();

  private boolean mayAsk;
  private @Nullable ByteBuffer asked;

  /** Of the case that is being executed. */
  private int operations;

  private boolean hasWrites;

  /** If all conditions hold. */
  private Reply answer = Reply.NOTHING;

  /**
   * If one doesn't: a watched key has another version, or the key that was asked for is missing.
   */
  private Reply otherwise = Reply.NIL_ARRAY;

  private @Nullable TransactionResult result;

  private UnreadKeys(Work work) {
    work.watched()
        .forEach((key, version) -> transaction.when(Call.bytesOf(key), If.version(version)));
    mayAsk = work.calls().size() == 1 && work.watched().isEmpty();
  }

  /** Makes a transaction of commands. Null if they need a read, or have nothing to write. */
  static @Nullable UnreadKeys execute(Work work) {
    UnreadKeys keys = new UnreadKeys(work);
    try {
      keys.answer = work.run(keys);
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
    return how.applied() ? answer : otherwise;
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
      var unused = delete(key);
      return;
    }
    transaction.put(key, value);
    var unused = wrote(key, true);
    if (expiresAt != NEVER) {
      transaction.expire(key, expiry(expiresAt));
      operations++;
    }
  }

  @Override
  public void expire(byte[] key, long expiresAt) {
    if (expiresAt <= now) {
      var unused = delete(key);
      return;
    }
    if (ByteBuffer.wrap(key).equals(asked)) {
      // An expiry alone leaves the version as it is, and others would write the old one back.
      var unused = append(key, NOTHING);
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
