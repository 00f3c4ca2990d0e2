package io.ratiskv.client;

/** Gives tests access to the protocol message of a transaction. */
public final class TransactionParts {

  private TransactionParts() {}

  /** Returns the transaction as it is sent to the servers. */
  public static io.ratiskv.protocol.v1.Transaction of(Transaction transaction) {
    return transaction.parts();
  }
}
