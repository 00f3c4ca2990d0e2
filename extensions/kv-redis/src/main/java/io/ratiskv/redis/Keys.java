package io.ratiskv.redis;

import io.ratiskv.client.Expiry;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A command's view of its keys, including the changes of earlier commands in the same transaction.
 * The returned suppliers may be called only after the changes are committed.
 */
interface Keys {
  /** Thrown when a command needs information about a key that requires reading it first. */
  final class UnreadException extends RuntimeException {
    private static final long serialVersionUID = 1;

    UnreadException() {
      super("the keys must be read", null, false, false);
    }
  }

  /** The expiry time of a key that never expires. */
  long NEVER = Long.MAX_VALUE;

  /** An empty value. Appending it changes only the key's version. */
  byte[] NOTHING = new byte[0];

  /** Returns the local time in epoch milliseconds. It is frozen while the commands execute. */
  long now();

  boolean exists(byte[] key);

  /** Returns the value, or null if the key does not exist. The caller must not modify it. */
  default byte @Nullable [] get(byte[] key) {
    throw new UnreadException();
  }

  /** Returns the value as a reply that holds no copy of it, for commands that return many. */
  default Reply reply(byte[] key) {
    throw new UnreadException();
  }

  /** Returns the key's expiry time, on the same clock as {@link #now}. */
  default long expiresAt(byte[] key) {
    throw new UnreadException();
  }

  /** Sets a value, and keeps the expiry. */
  default void update(byte[] key, byte[] value) {
    throw new UnreadException();
  }

  /** Sets a value and its expiry. An expiry time in the past deletes the key. */
  void put(byte[] key, byte[] value, long expiresAt);

  /** Sets the expiry of an existing key. An expiry time in the past deletes the key. */
  void expire(byte[] key, long expiresAt);

  /** Deletes a key. The supplier returns 1 if the key existed, otherwise 0. */
  LongSupplier delete(byte[] key);

  /** Appends to a value. The supplier returns the new length. */
  LongSupplier append(byte[] key, byte[] tail);

  /** Adds to an integer value. The supplier returns the new value. */
  LongSupplier increment(byte[] key, long delta);

  /** Runs {@code part}, and rolls back its changes if it throws a {@link CommandError}. */
  default Reply atomically(Supplier<Reply> part) {
    throw new UnreadException();
  }

  /** Converts an absolute time after {@link #now} to an {@link Expiry}. */
  default Expiry expiry(long at) {
    return at == NEVER ? Expiry.never() : Expiry.after(Duration.ofMillis(at - now()));
  }
}
