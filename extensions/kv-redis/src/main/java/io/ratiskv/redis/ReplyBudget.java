package io.ratiskv.redis;

/**
 * Bounds the replies of scripts and transactions that wait for their commit, and the listings in
 * progress, for all clients of a port together. Confined to the event loop.
 */
final class ReplyBudget {
  /** A reply up to this size is never rejected, so other clients cannot make a command fail. */
  private static final long SMALL_BYTES = 16 << 10;

  private final long maxBytes;
  private long heldBytes;

  ReplyBudget(long maxBytes) {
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
      add(reply.size());
    }

    /** Counts a part of a reply, like {@link #add(Reply)}. */
    void add(long more) {
      bytes += more;
      heldBytes += more;
      if (heldBytes > maxBytes && bytes > SMALL_BYTES) {
        String error =
            "ERR pending replies take %d bytes, limit %d for all clients; return less data or retry [NOT_APPLIED]"
                .formatted(heldBytes, maxBytes);
        release();
        throw new CommandError(error);
      }
    }

    /** Returns the reply, or an error if it alone exceeds the budget. Counts nothing. */
    Reply limit(Reply reply) {
      return reply.size() <= Math.max(maxBytes, CommandReader.MAX_BYTES)
          ? reply
          : Reply.error(
              "ERR the reply takes %d bytes, limit %d; read fewer keys at a time"
                  .formatted(reply.size(), maxBytes));
    }

    void release() {
      heldBytes -= bytes;
      bytes = 0;
    }
  }
}
