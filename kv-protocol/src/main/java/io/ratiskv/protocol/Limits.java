package io.ratiskv.protocol;

import io.ratiskv.protocol.v1.Transaction;

/**
 * The limits that clients and replicas share.
 *
 * <p>Some of them determine how a log entry is applied. Those are identical on every server, are
 * recorded in each snapshot, and change only with the log entry format. None is configurable, but
 * from feature level 7 on an entry can raise those that say so.
 */
public final class Limits {
  /** The maximum length of a key, in bytes. The minimum is one byte. */
  public static final int MAX_KEY_BYTES = 4096;

  /** The maximum length of a value in bytes, including a value built by appends. */
  public static final int MAX_VALUE_BYTES = 1 << 20;

  /** The maximum number of operations in a batch, and of keys in a read. */
  public static final int MAX_BATCH_OPERATIONS = 1024;

  /**
   * The maximum number of conditions and operations in all transactions of a batch, which bounds
   * the size of its reply. From feature level 8 on, one transaction may have all of them.
   */
  public static final int MAX_TRANSACTION_PARTS = 8 * MAX_BATCH_OPERATIONS;

  /** The number of conditions and operations that a transaction may have below feature level 8. */
  public static final int MAX_SMALL_TRANSACTION_PARTS = 1024;

  /**
   * The maximum number of keys that the range deletions of one log entry delete; a later entry
   * continues the deletion. A transaction has a separate allowance of the same size for range
   * deletions and closed leases, and is rejected if it exceeds it. Below feature level 5, the
   * operations of a batch share that second allowance.
   */
  public static final int MAX_DELETED_KEYS = 10_000;

  /** The maximum number of keys in all range conditions of a request. Part of feature level 6. */
  public static final int MAX_CHECKED_KEYS = 10_000;

  /** The maximum number of keys that one selector examines. Part of feature level 4. */
  public static final int MAX_SELECTOR_KEYS = 10_000;

  /**
   * The maximum number of keys that all selectors of a transaction examine. At feature level 4, the
   * limit applies to the whole batch.
   */
  public static final int MAX_BATCH_SELECTOR_KEYS = 200_000;

  /**
   * After this much work, a batch starts no further selector or atomic deletion. The unit is about
   * the cost of examining one key. A batch within {@link WorkSteps#PER_BATCH} never reaches this
   * limit. Part of feature level 5.
   */
  public static final int MAX_BATCH_WORK = 4_000_000;

  /**
   * After this much work, a log entry rejects further batches that have {@link WorkSteps}, and the
   * leader puts them into a later entry. Part of feature level 5.
   */
  public static final int MAX_ENTRY_WORK = 2 * MAX_BATCH_WORK;

  /**
   * The limit that a leader with a disk engine puts in its entries instead of {@link
   * #MAX_ENTRY_WORK}, because it reads each examined or deleted key from the database. It is far
   * below the work of the largest transaction, so that two of those never share an entry.
   */
  public static final int MAX_ENTRY_WORK_ON_DISK = 50_000;

  /** The maximum number of changes in an operation that uses the {@link #reserveBytes reserve}. */
  public static final int MAX_RESERVE_CHANGES = 8;

  /** The maximum length in bytes of a value written by an operation that uses the reserve. */
  public static final int MAX_RESERVE_VALUE_BYTES = 512;

  /** The maximum total length in bytes of the values that a transaction reads. */
  public static final int MAX_TRANSACTION_READ_BYTES = 64 << 10;

  /**
   * The maximum length of a batch's encoded operations, in bytes. It fits the largest value with
   * the largest key, an expiry and a dozen conditions, each of which repeats the key.
   */
  public static final int MAX_BATCH_BYTES = MAX_VALUE_BYTES + 16 * MAX_KEY_BYTES;

  /** The maximum number of batches that a session has in flight, and so of its stored replies. */
  public static final int SESSION_WINDOW = 8;

  /**
   * The maximum number of stored replies per session, including those of fences. A client that
   * fences another client's batch cannot acknowledge that client's replies, so it cannot free a
   * slot. The owner has at most one more window in flight, so two windows are enough.
   */
  public static final int SESSION_FENCE_WINDOW = 2 * SESSION_WINDOW;

  /**
   * The maximum number of writes without effect that a session remembers. Beyond that, the older
   * half is discarded, and the outcome of all writes up to that point can no longer be resolved.
   */
  public static final int SESSION_PAST_FAILURES = 1024;

  /** The maximum number of sessions in a cluster, unless an entry raises it. */
  public static final int MAX_SESSIONS = 10_000;

  /**
   * The maximum number of sessions per principal, unless an entry raises it. The anonymous
   * principal is exempt, because without authentication all clients share it.
   */
  public static final int MAX_SESSIONS_PER_PRINCIPAL = 1_000;

  /** The default time after which an idle session expires, in milliseconds. */
  public static final long DEFAULT_SESSION_TTL_MILLIS = 600_000;

  /** The minimum session TTL: one second. */
  public static final long MIN_SESSION_TTL_MILLIS = 1_000;

  /** The maximum session TTL: thirty days. */
  public static final long MAX_SESSION_TTL_MILLIS = 30L * 24 * 3_600 * 1_000;

  /** The maximum number of leases in a cluster. */
  public static final int MAX_LEASES = 100_000;

  /**
   * The maximum number of leases per principal, unless an entry raises it. It does not apply to
   * anonymous clients.
   */
  public static final int MAX_LEASES_PER_PRINCIPAL = 10_000;

  /** The maximum number of keys per lease. They are deleted atomically, in one log entry. */
  public static final int MAX_LEASE_KEYS = 1_000;

  /**
   * A log entry stops deleting expired keys after this many, and the next entry continues. The keys
   * of one lease are never split across entries.
   */
  public static final int MAX_EXPIRED_KEYS = 1_000;

  /** The minimum TTL of a lease or a key, in milliseconds. */
  public static final long MIN_EXPIRY_MILLIS = 1;

  /** The maximum TTL of a lease or a key: 100 years. */
  public static final long MAX_EXPIRY_MILLIS = 100L * 365 * 24 * 3_600 * 1_000;

  /** The maximum number of removed servers whose IDs a cluster remembers. */
  public static final int MAX_RETIRED_SERVERS = 1_000;

  /** The maximum length of a server ID, in bytes. */
  public static final int MAX_SERVER_ID_BYTES = 64;

  /** The length of a session's nonce, in bytes. */
  public static final int NONCE_BYTES = 16;

  /** The maximum length of a principal's name, in UTF-8 bytes. */
  public static final int MAX_PRINCIPAL_BYTES = 256;

  /**
   * The maximum length of a log entry, in bytes. Ratis makes a leader step down if an entry exceeds
   * 4 MiB.
   */
  public static final int MAX_ENTRY_BYTES = 2 << 20;

  /**
   * The maximum length of a message on the client port, in either direction, in bytes. A watch
   * reply may contain a key's previous and new value, preceded by some smaller changes.
   */
  public static final int MAX_MESSAGE_BYTES = 2 * MAX_VALUE_BYTES + (64 << 10);

  /** The most watches that one batch announces. */
  public static final int MAX_STARTING_WATCHES = 1024;

  /**
   * The maximum number of protobuf fields in a request on the client port. Nested and unknown
   * fields count, and so does each element of a repeated field, but a bytes field, such as a
   * batch's operations, counts once. The valid request with the most fields is a batch with {@link
   * #MAX_STARTING_WATCHES} watches that set all ten of their fields: 11,269 in all. The rest is
   * room for the fields of later versions.
   */
  public static final int MAX_REQUEST_FIELDS = 16 * MAX_STARTING_WATCHES;

  /** What a reply costs of a watch's credit besides its encoded size, in bytes. */
  public static final int REPLY_OVERHEAD_BYTES = 256;

  /** The maximum number of concurrent gRPC calls on one client connection. */
  public static final int MAX_STREAMS_PER_CONNECTION = 100;

  /** The size in bytes at which a read reply is split into pages; one value may exceed it. */
  public static final int READ_PAGE_BYTES = 256 << 10;

  private Limits() {}

  /** Returns the number of a transaction's conditions and of the operations in both branches. */
  public static int partsOf(Transaction transaction) {
    return transaction.getWhenCount()
        + transaction.getThenCount()
        + transaction.getOtherwiseCount();
  }

  /** Returns by how many bytes locks may exceed a data limit. Part of feature level 5. */
  public static long reserveBytes(long maxDataBytes) {
    return Math.max(128 << 10, maxDataBytes / 64);
  }
}
