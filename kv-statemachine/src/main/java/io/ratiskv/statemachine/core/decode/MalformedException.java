package io.ratiskv.statemachine.core.decode;

import io.ratiskv.protocol.v1.Code;

/**
 * Thrown if bytes cannot be decoded. The message names the violated rule, and the value and the
 * limit if there is one. It never shows the bytes themselves.
 */
public final class MalformedException extends Exception {
  private static final long serialVersionUID = 1L;

  private final Code code;
  private final long actual;
  private final long limit;

  public MalformedException(Code code, String what, long actual, long limit) {
    super(what + ": " + actual + ", limit " + limit);
    this.code = code;
    this.actual = actual;
    this.limit = limit;
  }

  MalformedException(String what) {
    super(what);
    this.code = Code.MALFORMED;
    this.actual = 0;
    this.limit = 0;
  }

  /** Throws if a number is above its limit. */
  static void check(Code code, String what, long actual, long limit) throws MalformedException {
    if (actual > limit) {
      throw new MalformedException(code, what, actual, limit);
    }
  }

  public Code code() {
    return code;
  }

  public long actual() {
    return actual;
  }

  public long limit() {
    return limit;
  }
}
