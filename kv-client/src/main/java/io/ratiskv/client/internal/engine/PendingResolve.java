package io.ratiskv.client.internal.engine;

/** A call that determines the outcome of an earlier write. */
public final class PendingResolve extends PendingCall<WriteOutcome> {
  private final WriteId write;

  public PendingResolve(WriteId write, long timeoutNanos, boolean direct) {
    super(timeoutNanos, direct);
    this.write = write;
  }

  @Override
  public WriteId id() {
    return write;
  }

  @Override
  int bytes() {
    return 0;
  }

  /** Returns true, because the write being resolved may have taken effect. */
  @Override
  boolean giveUp() {
    return true;
  }
}
