package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.internal.engine.BatchId;
import io.ratiskv.client.internal.engine.WriteId;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.TypedText;
import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/**
 * Uniquely identifies a write. Every {@linkplain KvException#requestId() failure} with an unknown
 * outcome has a request ID. Pass it to {@link AsyncKvClient#resolve}, in this or another process,
 * to determine the outcome.
 *
 * <p>The text form is the four numbers in decimal, without signs or leading zeros, separated by
 * hyphens: {@code 0-17-4-2}.
 *
 * @param epoch the cluster's epoch at the time of the write; unsigned
 * @param session the client's session ID; unsigned and nonzero
 * @param sequence the batch's sequence number in the session, starting at 1
 * @param position the write's position in the batch, starting at 0
 */
public record RequestId(long epoch, long session, long sequence, int position)
    implements Serializable {
  private static final long serialVersionUID = 1;

  /** Stands for any range deletion that failed after it had deleted keys. No write has this ID. */
  static final RequestId PARTIAL_DELETION = new RequestId(0, 1, Long.MAX_VALUE, 0);

  /** Stands for any function that lost its read view after it had written. No write has this ID. */
  static final RequestId PARTIAL_READ = new RequestId(0, 1, Long.MAX_VALUE, 1);

  /**
   * Creates a request ID from its components.
   *
   * @throws IllegalArgumentException if a component is out of range
   */
  public RequestId {
    if (session == 0 || sequence < 1 || position < 0 || position >= Limits.MAX_BATCH_OPERATIONS) {
      throw new IllegalArgumentException(
          "request ID has a component out of range: " + text(epoch, session, sequence, position));
    }
  }

  /**
   * Parses the format of {@link #toString}, ignoring surrounding whitespace.
   *
   * @throws IllegalArgumentException if the text is not a valid request ID
   */
  public static RequestId parse(String text) {
    String id = TypedText.clean("request ID", requireNonNull(text, "text"));
    String[] parts = id.split("-", -1);
    IllegalArgumentException cause = null;
    if (parts.length == 4) {
      try {
        RequestId read =
            new RequestId(
                Long.parseUnsignedLong(parts[0]),
                Long.parseUnsignedLong(parts[1]),
                Long.parseLong(parts[2]),
                Integer.parseInt(parts[3]));
        if (read.toString().equals(id)) {
          return read;
        }
      } catch (IllegalArgumentException e) {
        cause = e;
      }
    }
    throw new IllegalArgumentException(
        "request ID must have the form epoch-session-sequence-position, such as 0-17-4-2, got \""
            + text
            + "\"",
        cause);
  }

  static RequestId of(WriteId id) {
    BatchId batch = id.batch();
    return new RequestId(batch.epoch(), batch.session(), batch.sequence(), id.position());
  }

  WriteId write() {
    return new WriteId(new BatchId(epoch, session, sequence), position);
  }

  @Override
  public String toString() {
    return text(epoch, session, sequence, position);
  }

  private static String text(long epoch, long session, long sequence, int position) {
    String of = Long.toUnsignedString(epoch) + '-' + Long.toUnsignedString(session);
    return of + '-' + sequence + '-' + position;
  }

  /** Describes the call that this ID stands for; null if it is the ID of one write. */
  @Nullable String partialEffect() {
    if (equals(PARTIAL_DELETION)) {
      return RangeDeletion.PARTIAL;
    }
    return equals(PARTIAL_READ)
        ? "the function of read has written, so it was not run again. Call read again only if its"
            + " writes can be repeated"
        : null;
  }
}
