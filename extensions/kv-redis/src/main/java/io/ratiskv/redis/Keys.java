package io.ratiskv.redis;

import io.ratiskv.client.Expiry;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys that commands name, as they are for the command whose turn it is. The numbers of
 * suppliers are there when all changes are committed.
 */
interface Keys {
  /** A command has to know more of its keys than is known without a read. */
  final class UnreadException extends RuntimeException {
    private static final long serialVersionUID = 1;

    UnreadException() {
      super("the keys must be read", null, false, false);
    }
  }

  /** The time of expiry of a key that stays. */
  long NEVER = Long.MAX_VALUE;

  /** Added to a value, it gives the key a new version and nothing else. */
  byte[] NOTHING = new byte[0];

  /** This machine's clock, in milliseconds; it stands still while commands are executed. */
  long now();

  boolean exists(byte[] key);

  /** Null if there is none. The caller must not change it. */
  default byte @Nullable [] get(byte[] key) {
    throw new UnreadException();
  }

  /** When the key expires by {@link #now}'s clock. */
  default long expiresAt(byte[] key) {
    throw new UnreadException();
  }

  /** Sets a value, and keeps the expiry. */
  default void update(byte[] key, byte[] value) {
    throw new UnreadException();
  }

  /** Sets a value and its expiry. One that has passed deletes the key. */
  void put(byte[] key, byte[] value, long expiresAt);

  /** Sets the expiry of a key that exists. One that has passed deletes the key. */
  void expire(byte[] key, long expiresAt);

  /** Gives 1 if there was a value, else 0. */
  LongSupplier delete(byte[] key);

  /** Gives the new length. */
  LongSupplier append(byte[] key, byte[] tail);

  /** Gives the sum. */
  LongSupplier increment(byte[] key, long delta);

  /** Runs a part whose changes stay only if it doesn't throw a {@link CommandError}. */
  default Reply asOne(Supplier<Reply> part) {
    throw new UnreadException();
  }

  /** The expiry for a time behind {@link #now}. */
  default Expiry expiry(long at) {
    return at == NEVER ? Expiry.never() : Expiry.after(Duration.ofMillis(at - now()));
  }
}
