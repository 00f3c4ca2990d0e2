package io.ratiskv.client;

/**
 * Data that an {@link OpenTx} has read has changed, so none of its writes is applied. The message
 * names the key or the scanned range. To retry, {@linkplain KvClient#begin begin} a new transaction
 * and repeat the reads.
 */
public final class ConflictException extends KvException {
  private static final long serialVersionUID = 1;

  ConflictException(String subject) {
    super(
        new Reason(
            "transaction: conflict at " + subject + ". Retry in a new transaction",
            Outcome.NOT_APPLIED,
            null));
  }
}
