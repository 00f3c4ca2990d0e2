package io.ratiskv.client;

/**
 * Another client {@linkplain AsyncKvClient#resolve resolved} a write in the same batch before the
 * batch reached the servers. None of the batch's writes will ever be applied.
 */
public final class FencedException extends KvException {
  private static final long serialVersionUID = 1;

  FencedException(Reason reason) {
    super(reason);
  }
}
