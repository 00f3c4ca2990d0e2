package io.ratiskv.client;

/**
 * The servers rejected the call for the reason given in the message, for example an increment of a
 * value that is not an integer.
 */
public final class RefusedException extends KvException {
  private static final long serialVersionUID = 1;

  /** Why a call was rejected. Later releases may add codes. */
  public enum Code {
    /** An increment found a value that is not a 64-bit decimal integer. */
    NOT_A_NUMBER,
    /** An increment would overflow a 64-bit integer. */
    OVERFLOW,
    /** A server runs a release that is too old for this library or this call. */
    UNSUPPORTED,
    /** Any other reason; see the message. */
    OTHER,
    /** An {@linkplain Tx#increment(byte[], long, long, long) increment} would leave its bounds. */
    OUT_OF_BOUNDS
  }

  private final Code code;
  private final boolean isPositionLost;

  RefusedException(Reason reason, Code code) {
    this(reason, code, false);
  }

  private RefusedException(Reason reason, Code code, boolean isPositionLost) {
    super(reason);
    this.code = code;
    this.isPositionLost = isPositionLost;
  }

  static RefusedException positionLost(Reason reason) {
    return new RefusedException(reason, Code.OTHER, true);
  }

  /** Returns the reason for the rejection. Test this instead of the message, which may change. */
  public Code code() {
    return code;
  }

  /**
   * Returns whether a {@linkplain AsyncKvClient#watchChanges watch} has ended because it lost its
   * position, so that it would have missed changes. The program must then start a new watch without
   * a position, and read the range again. The {@link #code} is {@code OTHER}.
   */
  public boolean isPositionLost() {
    return isPositionLost;
  }
}
