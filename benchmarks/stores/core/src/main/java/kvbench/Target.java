package kvbench;

import java.util.concurrent.CompletableFuture;

/** One client of a key-value store. An operation that returns a future must not block. */
public interface Target extends AutoCloseable {

  /** Writes a key. Completes only once the store's quorum has the write on disk. */
  CompletableFuture<?> put(byte[] key, byte[] value);

  /** Writes a key, and waits for the result. */
  default void blockingPut(byte[] key, byte[] value) {
    put(key, value).join();
  }

  /**
   * Writes a key that is probably new. This is a hint for stores that separate create and update.
   */
  default CompletableFuture<?> load(byte[] key, byte[] value) {
    return put(key, value);
  }

  /** Reads a key as consistently as the store can; completes with null for a missing key. */
  CompletableFuture<byte[]> get(byte[] key);

  /** Reads a key without a quorum, if the store has a separate call for that. */
  default CompletableFuture<byte[]> staleGet(byte[] key) {
    return get(key);
  }

  /** Appends to a key's value atomically, creating the key if needed. */
  CompletableFuture<?> append(byte[] key, byte[] value);

  @Override
  void close();
}
