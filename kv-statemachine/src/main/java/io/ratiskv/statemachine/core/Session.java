package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.statemachine.core.map.Bytes;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A client's session: the next sequence number, and the replies that a retry may still need. It is
 * immutable, so a snapshot can refer to it while the session continues.
 *
 * @param id assigned from 1, in the order in which sessions are opened
 * @param principal the principal of the client that opened the session
 * @param nonce the nonce of the request that opened the session
 * @param next the sequence number that is executed next
 * @param replies the replies to the sequence numbers just below {@code next}, lowest first; at most
 *     {@link Limits#SESSION_FENCE_WINDOW}
 * @param lastIndex the index of the last log entry that used the session
 * @param past the outcomes of the writes, including those whose replies were dropped; null below
 *     {@link io.ratiskv.statemachine.core.decode.ReplayRules#PAST_WRITES}
 */
public record Session(
    long id,
    String principal,
    Bytes nonce,
    long next,
    List<StoredReply> replies,
    long lastIndex,
    @Nullable PastWrites past) {
  private static final BatchResult FENCED = BatchResult.newBuilder().setFenced(true).build();

  /**
   * The reply to a batch that was applied. It is kept until the client acknowledges it.
   *
   * @param fingerprint a hash of the batch's encoded operations
   * @param result an encoded {@link BatchResult}
   */
  public record StoredReply(long fingerprint, ByteString result) {
    private static final StoredReply OF_FENCE = new StoredReply(0, FENCED.toByteString());

    /** Returns whether a fence consumed the sequence number. */
    boolean isFenced() {
      return equals(OF_FENCE);
    }
  }

  /** Returns this session with write outcomes tracked from now on, if they are not already. */
  Session remembering() {
    return past != null
        ? this
        : new Session(id, principal, nonce, next, replies, lastIndex, PastWrites.from(next));
  }

  /** Returns the lowest sequence number whose reply is kept; {@code next} if there is none. */
  long firstKept() {
    return next - replies.size();
  }

  /**
   * Returns the reply to a sequence number from {@link #firstKept()} up to, but not including,
   * {@link #next}.
   */
  StoredReply reply(long sequence) {
    return replies.get((int) (sequence - firstKept()));
  }

  /**
   * Records that an entry used the session, and drops the replies below {@code firstUnanswered}.
   */
  Session touch(long index, long firstUnanswered) {
    long dropped = Math.min(firstUnanswered, next) - firstKept();
    List<StoredReply> kept =
        dropped <= 0 ? replies : List.copyOf(replies.subList((int) dropped, replies.size()));
    return new Session(id, principal, nonce, next, kept, index, past);
  }

  /** Returns the session after a fence has consumed sequence number {@code next}. */
  Session fenced() {
    return executed(StoredReply.OF_FENCE, FENCED);
  }

  /**
   * Returns the session after executing sequence number {@code next}, with its reply stored.
   *
   * @param result the decoded form of the reply
   */
  Session executed(StoredReply reply, BatchResult result) {
    List<StoredReply> kept = new ArrayList<>(replies.size() + 1);
    kept.addAll(replies);
    kept.add(reply);
    PastWrites with = past == null ? null : past.with(next, result);
    return new Session(id, principal, nonce, next + 1, List.copyOf(kept), lastIndex, with);
  }
}
