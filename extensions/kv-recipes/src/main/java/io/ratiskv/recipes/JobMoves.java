package io.ratiskv.recipes;

import io.ratiskv.client.Entry;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;

/**
 * A transaction of bounded size that gives jobs new keys. It does nothing if one of them has
 * changed, as when another worker has moved it or a producer has cancelled it. Not thread-safe.
 */
final class JobMoves {
  static final int MAX_JOBS = 256;

  private static final int MAX_BYTES = 256 << 10;

  /** How often the conditions and operations of one move have the job's key, at most. */
  private static final int KEY_COPIES = 5;

  private final Transaction moves = new Transaction();
  private int bytes;

  /** Adds a move unless the transaction is full, and returns whether it did. The first one fits. */
  boolean add(Entry job, String newKey) {
    byte[] key = job.key();
    byte[] payload = job.value();
    int size = KEY_COPIES * key.length + payload.length;
    if (bytes > 0 && bytes + size > MAX_BYTES) {
      return false;
    }
    bytes += size;
    moves.when(key, If.version(job.version())).delete(key).put(newKey, payload);
    return true;
  }

  /** Deletes the key whose TTL delays a moved job, unless it is a worker's claim. */
  void deleteDelay(Entry delay) {
    moves.when(delay.key(), If.version(delay.version()), If.notLeased()).delete(delay.key());
  }

  /** Moves the jobs. Returns false, and moves none, if one of them has changed. */
  boolean commit(KvClient kv) {
    return bytes == 0 || kv.commit(moves).applied();
  }
}
