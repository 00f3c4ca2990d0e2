package io.ratiskv.client.internal.engine;

import io.ratiskv.protocol.Limits;
import java.security.SecureRandom;
import java.util.function.LongSupplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * The random bytes that identify a session, and whether a copy of this process may have them too.
 * Copies that shared a session would have their equal writes counted as one.
 *
 * <p>A process can only be copied while it is paused, and only one copy can continue a connection.
 * So after a pause, the nonce is known to be exclusive once the stream from before the pause has
 * answered a new request. If that stream is lost first, the nonce must be replaced. A copy may see
 * its pause only when its clock is corrected, after it has reconnected. So only the stream on which
 * the nonce was first sent counts.
 *
 * <p>The first session that a client replaces is left to expire, because the original process may
 * still use it. Later ones are closed, unless one of their writes may still be resolved. Guarded by
 * the engine's lock.
 */
final class SessionNonce {
  private static final SecureRandom RANDOM = new SecureRandom();

  private final LongSupplier pausedNanos;
  private final long toleratedNanos;

  /** Drawn when it is first sent, because a client may be built before a checkpoint. */
  private @Nullable ByteString bytes;

  /** The sum of the pauses when the nonce was last sent. */
  private long pausedAtSend;

  /** The sum of the pauses up to which the nonce is known to be exclusive. */
  private long pausedAtCheck;

  private boolean hasChangedStream;
  private boolean mayBeShared;

  /**
   * Creates a nonce that has yet to be drawn.
   *
   * @param pausedNanos returns the {@linkplain Pauses#totalNanos sum of the process's pauses}
   * @param toleratedNanos pauses up to this sum are ignored
   */
  SessionNonce(LongSupplier pausedNanos, long toleratedNanos) {
    this.pausedNanos = pausedNanos;
    this.toleratedNanos = toleratedNanos;
  }

  /** Returns the bytes for a request that opens or reopens the session now. */
  ByteString send() {
    pausedAtSend = pausedNanos.getAsLong();
    if (bytes == null) {
      byte[] random = new byte[Limits.NONCE_BYTES];
      RANDOM.nextBytes(random);
      bytes = UnsafeByteOperations.unsafeWrap(random);
      pausedAtCheck = pausedAtSend;
    }
    return bytes;
  }

  boolean is(ByteString other) {
    return other.equals(bytes);
  }

  boolean hasPausedSinceSend() {
    return pausedNanos.getAsLong() != pausedAtSend;
  }

  /** Records that a copy may use the session's next sequence number. */
  void giveUp() {
    mayBeShared = true;
  }

  /** Records the response to the last {@link #send}. */
  void answered() {
    pausedAtCheck = pausedAtSend;
  }

  /** Records that the client has a new stream. */
  void reconnected() {
    mayBeShared = !isExclusive();
    hasChangedStream = bytes != null;
  }

  /** Returns whether the session may take new batches. */
  boolean isExclusive() {
    return !mayBeShared
        && (bytes == null || pausedNanos.getAsLong() - pausedAtCheck <= toleratedNanos);
  }

  /** Returns whether the nonce can never be known as exclusive again. */
  boolean mayBeShared() {
    mayBeShared |= hasChangedStream && !isExclusive();
    return mayBeShared;
  }
}
