package io.ratiskv.protocol;

/** The spelling of a position of {@code PUT_NEXT} in a key. */
public final class Positions {
  /** The length of a position in a key. Every positive {@code long} fits. */
  public static final int DIGITS = 19;

  private Positions() {}

  /** Returns a position that is not negative as ASCII digits, which sort as the numbers do. */
  public static String digits(long position) {
    String decimal = Long.toString(position);
    return "0".repeat(DIGITS - decimal.length()) + decimal;
  }
}
