package io.ratiskv.client;

import io.ratiskv.protocol.v1.Operation;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Operations on any keys that take effect together, at one point of the log, or not at all. If all
 * conditions hold, those before {@link #otherwise} are executed, else those behind it.
 *
 * <p>Conditions and operations together are at most 1024, in about 1 MiB; gets read at most 64 KiB;
 * range deletions delete at most 10,000 keys. Each operation sees the effects of those before it.
 *
 * <p>{@link KvClient#commit} takes the transaction as it is then; it can be committed again. Not
 * thread-safe. Arrays are copied.
 */
public final class Transaction {
  private final io.ratiskv.protocol.v1.Transaction.Builder parts =
      io.ratiskv.protocol.v1.Transaction.newBuilder();

  private boolean otherwise;

  /**
   * Requires something of a key, whether or not an operation uses it. All conditions are about the
   * state before the transaction, wherever they stand among the operations.
   *
   * @throws IllegalStateException behind {@link #otherwise}, since nothing is required there
   */
  public Transaction when(byte[] key, If... conditions) {
    if (otherwise) {
      throw new IllegalStateException("when() comes before otherwise()");
    }
    OperationFactory.checkKey(key, "key");
    ByteString copy = ByteString.copyFrom(key);
    for (If condition : conditions) {
      parts.addWhen(condition.of(copy));
    }
    return this;
  }

  /** As {@link #when(byte[], If...)}, with the key in UTF-8. */
  public Transaction when(String key, If... conditions) {
    return when(Calls.utf8(key, "key"), conditions);
  }

  /** Sets a key's value. */
  public Transaction put(byte[] key, byte[] value) {
    return add(OperationFactory.put(key.clone(), value.clone()));
  }

  /** As {@link #put(byte[], byte[])}, with key and value in UTF-8. */
  public Transaction put(String key, String value) {
    return put(Calls.utf8(key, "key"), Calls.utf8(value, "value"));
  }

  /** Sets a key's value. The key is encoded as UTF-8. */
  public Transaction put(String key, byte[] value) {
    return put(Calls.utf8(key, "key"), value);
  }

  /**
   * Sets a key's value, and says when the key is deleted by itself. Counts as two operations, a put
   * and an expire, also in the positions of the {@link TransactionResult}.
   */
  public Transaction put(byte[] key, byte[] value, Expiry expiry) {
    Operation expire = OperationFactory.expire(key.clone(), expiry);
    return put(key, value).add(expire);
  }

  /** As {@link #put(byte[], byte[], Expiry)}, with key and value in UTF-8. */
  public Transaction put(String key, String value, Expiry expiry) {
    return put(Calls.utf8(key, "key"), Calls.utf8(value, "value"), expiry);
  }

  /** Sets a key's value and expiry. The key is encoded as UTF-8. */
  public Transaction put(String key, byte[] value, Expiry expiry) {
    return put(Calls.utf8(key, "key"), value, expiry);
  }

  /** Says when a key is deleted by itself, as {@link KvClient#expire(byte[], Expiry)} does. */
  public Transaction expire(byte[] key, Expiry expiry) {
    return add(OperationFactory.expire(key.clone(), expiry));
  }

  /** As {@link #expire(byte[], Expiry)}, with the key in UTF-8. */
  public Transaction expire(String key, Expiry expiry) {
    return expire(Calls.utf8(key, "key"), expiry);
  }

  /** Appends bytes to a key's value; a key that doesn't exist counts as empty. */
  public Transaction append(byte[] key, byte[] value) {
    return add(OperationFactory.append(key.clone(), value.clone()));
  }

  /** As {@link #append(byte[], byte[])}, with key and value in UTF-8. */
  public Transaction append(String key, String value) {
    return append(Calls.utf8(key, "key"), Calls.utf8(value, "value"));
  }

  /** Appends bytes to a key's value. The key is encoded as UTF-8. */
  public Transaction append(String key, byte[] value) {
    return append(Calls.utf8(key, "key"), value);
  }

  /** Deletes a key if it exists. */
  public Transaction delete(byte[] key) {
    return add(OperationFactory.delete(key.clone()));
  }

  /** As {@link #delete(byte[])}, with the key in UTF-8. */
  public Transaction delete(String key) {
    return delete(Calls.utf8(key, "key"));
  }

  /** Deletes the keys of a range. */
  public Transaction deleteRange(KeyRange range) {
    return add(OperationFactory.deleteRange(range));
  }

  /** Adds to a number, as {@link KvClient#increment(byte[], long)} does. */
  public Transaction increment(byte[] key, long delta) {
    return add(OperationFactory.increment(key.clone(), delta));
  }

  /** As {@link #increment(byte[], long)}, with the key in UTF-8. */
  public Transaction increment(String key, long delta) {
    return increment(Calls.utf8(key, "key"), delta);
  }

  /** Reads a key; {@link TransactionResult#value} has the answer. */
  public Transaction get(byte[] key) {
    return add(OperationFactory.get(key.clone()));
  }

  /** As {@link #get(byte[])}, with the key in UTF-8. */
  public Transaction get(String key) {
    return get(Calls.utf8(key, "key"));
  }

  /**
   * The operations that follow are executed if a condition doesn't hold.
   *
   * @throws IllegalStateException if it was called before
   */
  public Transaction otherwise() {
    if (otherwise) {
      throw new IllegalStateException("otherwise() was called twice");
    }
    otherwise = true;
    return this;
  }

  private Transaction add(Operation operation) {
    if (otherwise) {
      parts.addOtherwise(operation);
    } else {
      parts.addThen(operation);
    }
    return this;
  }

  io.ratiskv.protocol.v1.Transaction parts() {
    return parts.build();
  }
}
