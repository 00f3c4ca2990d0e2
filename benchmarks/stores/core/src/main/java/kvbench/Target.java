package kvbench;

import java.util.concurrent.CompletableFuture;

/**
 * One client of a key-value store. All operations are asynchronous and must not block the caller.
 */
public interface Target extends AutoCloseable {

  /** Acknowledged only when the store's own quorum has the write on disk. */
  CompletableFuture<?> put(byte[] key, byte[] value);

  /** A write of a key that is likely to be new; only a hint for stores that tell the two apart. */
  default CompletableFuture<?> load(byte[] key, byte[] value) {
    return put(key, value);
  }

  /** A linearizable read; completes with null for an absent key. */
  CompletableFuture<byte[]> get(byte[] key);

  /** Adds to the end of a key's value (creating it), atomically. */
  CompletableFuture<?> append(byte[] key, byte[] value);

  @Override
  void close();
}
