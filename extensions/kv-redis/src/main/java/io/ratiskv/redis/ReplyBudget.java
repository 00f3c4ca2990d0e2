package io.ratiskv.redis;

/**
 * Bounds the replies of scripts and transactions that wait for their commit, for all clients of a
 * port together, to 1/8 of the heap. Confined to the event loop.
 */
final class ReplyBudget {
  /** A reply up to this size is never rejected, so other clients cannot make a command fail. */
  private static final long SMALL_BYTES = 16 << 10;

  private final long maxBytes;
  private final long maxReplyBytes;
  private long heldBytes;

  ReplyBudget(long maxBytes, long maxReplyBytes) {
    this.maxReplyBytes = maxReplyBytes;
    this.maxBytes = maxBytes;
  }

  Share share() {
    return new Share();
  }

  /** The part of the budget used by the replies of one command or one EXEC. */
  final class Share {
    private long bytes;

    /**
     * Counts a reply until {@link #release}.
     *
     * @throws CommandError if the budget is exceeded
     */
    void add(Reply reply) {
      bytes += reply.size();
      heldBytes += reply.size();
      if (heldBytes > maxBytes && bytes > SMALL_BYTES) {
        String error =
            "ERR pending replies take %d bytes, limit %d for all clients; return less data or retry [NOT_APPLIED]"
                .formatted(heldBytes, maxBytes);
        release();
        throw new CommandError(error);
      }
    }

    /** Returns the reply, or an error if it exceeds the limit for one reply. Counts nothing. */
    Reply limit(Reply reply) {
      return reply.size() <= maxReplyBytes
          ? reply
          : Reply.error(
              "ERR the reply takes %d bytes, limit %d; read fewer keys at a time"
                  .formatted(reply.size(), maxReplyBytes));
    }

    void release() {
      heldBytes -= bytes;
      bytes = 0;
    }
  }
}
