package io.ratiskv.protocol;

/**
 * The limits that clients and replicas share.
 *
 * <p>Those of the first group decide what an entry of the log does to the state. They are therefore
 * the same on every server, are written in each snapshot, and change only with the format of the
 * log entry; none of them is a setting.
 */
public final class Limits {
  /** Greatest length of a key, in bytes. A key has one byte at the least. */
  public static final int MAX_KEY_BYTES = 4096;

  /** Greatest length of a value, in bytes, also of one that appends made. */
  public static final int MAX_VALUE_BYTES = 1 << 20;

  /** Most operations in a batch, and most keys in a read. */
  public static final int MAX_BATCH_OPERATIONS = 1024;

  /**
   * Most conditions and operations in the transactions of one batch, which limits its reply. One
   * transaction has at most {@link #MAX_BATCH_OPERATIONS}.
   */
  public static final int MAX_TRANSACTION_PARTS = 8 * MAX_BATCH_OPERATIONS;

  /**
   * Most keys that the range deletions of one log entry delete. The next entry goes on. A
   * transaction can delete as many more by range or by closing leases; beyond that it is refused.
   * Below feature level 5, the operations of a batch share that second allowance.
   */
  public static final int MAX_DELETED_KEYS = 10_000;

  /** Most keys that one selector examines. Part of feature level 4. */
  public static final int MAX_SELECTOR_KEYS = 10_000;

  /** Most keys that all selectors of a transaction examine; at feature level 4, of a batch. */
  public static final int MAX_BATCH_SELECTOR_KEYS = 200_000;

  /**
   * After this much work, a batch starts no further selector or atomic deletion. The unit is about
   * the cost of examining one key. A batch within {@link WorkSteps#PER_BATCH} never gets there.
   * Part of feature level 5.
   */
  public static final int MAX_BATCH_WORK = 4_000_000;

  /**
   * After this much work, a log entry rejects further batches that have {@link WorkSteps}, and
   * their clients resend them. Part of feature level 5.
   */
  public static final int MAX_ENTRY_WORK = 2 * MAX_BATCH_WORK;

  /** Most changes in an operation that takes space from the {@link #reserveBytes reserve}. */
  public static final int MAX_RESERVE_CHANGES = 8;

  /** Greatest length in bytes of a value that such an operation writes. */
  public static final int MAX_RESERVE_VALUE_BYTES = 512;

  /** Greatest length in bytes of all values that a transaction reads. */
  public static final int MAX_TRANSACTION_READ_BYTES = 64 << 10;

  /**
   * Greatest length of a batch's encoded operations, in bytes. The greatest value always fits, with
   * the greatest key, an expiry and a dozen conditions, which each name the key again.
   */
  public static final int MAX_BATCH_BYTES = MAX_VALUE_BYTES + 16 * MAX_KEY_BYTES;

  /**
   * Batches that a session may have unanswered, and so the replies of batches that are kept for it.
   */
  public static final int SESSION_WINDOW = 8;

  /**
   * Replies that are kept for a session when fences come to them. Who fences for another process
   * doesn't know which answers that one had, and can't make room; that one has a full window beyond
   * its answers at the most.
   */
  public static final int SESSION_FENCE_WINDOW = 2 * SESSION_WINDOW;

  /**
   * Writes without effect that are remembered for a session. Beyond that, the older half is
   * forgotten, and with it what became of all writes up to there.
   */
  public static final int SESSION_PAST_FAILURES = 1024;

  /** Most sessions in a cluster. */
  public static final int MAX_SESSIONS = 10_000;

  /** Most sessions of one principal; the anonymous one has no limit of its own. */
  public static final int MAX_SESSIONS_PER_PRINCIPAL = 1_000;

  /** How long a session may go unheard of, in milliseconds, unless the parameters say otherwise. */
  public static final long DEFAULT_SESSION_TTL_MILLIS = 600_000;

  /** The shortest time that the parameters may say. */
  public static final long MIN_SESSION_TTL_MILLIS = 1_000;

  /** The longest: thirty days. */
  public static final long MAX_SESSION_TTL_MILLIS = 30L * 24 * 3_600 * 1_000;

  /** Most leases in a cluster. */
  public static final int MAX_LEASES = 100_000;

  /** Most leases of one principal; the anonymous one has no limit of its own. */
  public static final int MAX_LEASES_PER_PRINCIPAL = 10_000;

  /** Most keys of a lease. They are deleted together, in one log entry. */
  public static final int MAX_LEASE_KEYS = 1_000;

  /**
   * After so many expired keys, a log entry deletes no more; the next one goes on. The keys of a
   * lease are never divided.
   */
  public static final int MAX_EXPIRED_KEYS = 1_000;

  /** The shortest time to live of a lease or a key, in milliseconds. */
  public static final long MIN_EXPIRY_MILLIS = 1;

  /** The longest: a hundred years. */
  public static final long MAX_EXPIRY_MILLIS = 100L * 365 * 24 * 3_600 * 1_000;

  /** Most servers whose ids are remembered after they left a cluster. */
  public static final int MAX_RETIRED_SERVERS = 1_000;

  /** Greatest length of a server's id, in bytes. */
  public static final int MAX_SERVER_ID_BYTES = 64;

  /** Length of a session's nonce, in bytes. */
  public static final int NONCE_BYTES = 16;

  /** Greatest length of a principal's name, in UTF-8 bytes. */
  public static final int MAX_PRINCIPAL_BYTES = 256;

  /**
   * Greatest length of a log entry, in bytes. Ratis deposes a leader over an entry of more than 4
   * MiB.
   */
  public static final int MAX_ENTRY_BYTES = 2 << 20;

  /**
   * Greatest length of a message on the client port, in either direction, in bytes. A watch may
   * send two values at once, and some smaller changes before them.
   */
  public static final int MAX_MESSAGE_BYTES = 2 * MAX_VALUE_BYTES + (64 << 10);

  /** Most calls of a client that share a connection to a server. */
  public static final int MAX_STREAMS_PER_CONNECTION = 100;

  /** A reply to a read is closed when its values pass this many bytes; one value may exceed it. */
  public static final int READ_PAGE_BYTES = 256 << 10;

  private Limits() {}

  /** Returns by how many bytes locks may exceed a data limit. Part of feature level 5. */
  public static long reserveBytes(long maxDataBytes) {
    return Math.max(128 << 10, maxDataBytes / 64);
  }
}
