package io.ratiskv.client;

/** Ends an attempt whose reads are no longer current. It never reaches the caller of transact. */
final class TxConflict extends RuntimeException {
  private static final long serialVersionUID = 1;

  TxConflict() {
    super(
        "data that the transaction read has changed; its function will run again",
        null,
        false,
        false);
  }
}
