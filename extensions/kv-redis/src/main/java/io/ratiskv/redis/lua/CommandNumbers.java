package io.ratiskv.redis.lua;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;

/**
 * Formats a number that a script passes to a command, as Redis 7.2 does: an integer up to 2^62 in
 * full, and any other number with the digits of Loitsch's algorithm Grisu2. These digits always
 * round-trip, but are occasionally not the shortest.
 */
public final class CommandNumbers {
  private static final long HIDDEN_BIT = 1L << 52;
  private static final int EXPONENT_BIAS = 1075;
  private static final double LOG10_OF_2 = Math.log10(2);

  /** Grisu2 scales a number until its integer part has this many digits at most. */
  private static final int INTEGER_DIGITS = 10;

  /** Redis writes at most this many trailing zeros or decimal places without an exponent. */
  private static final int PLAIN_ZEROS = 7;

  private static final int PLAIN_PLACES = 6;

  private CommandNumbers() {}

  public static String toText(double number) {
    if (!Double.isFinite(number)) {
      return LuaNumbers.toText(number);
    }
    if (Math.abs(number) <= 0x1p62 && number == Math.rint(number)) {
      return Long.toString((long) number);
    }
    return (number < 0 ? "-" : "") + layOut(digits(Math.abs(number)));
  }

  private static String layOut(BigDecimal digits) {
    int places = digits.scale();
    int exponent = digits.precision() - places - 1;
    boolean isPlain =
        places <= 0 ? -places <= PLAIN_ZEROS : places <= PLAIN_PLACES || Math.abs(exponent) < 4;
    return isPlain
        ? digits.toPlainString()
        : digits.scaleByPowerOfTen(-exponent).toPlainString()
            + (exponent < 0 ? "e" : "e+")
            + exponent;
  }

  private static BigDecimal digits(double positive) {
    long bits = Double.doubleToRawLongBits(positive);
    int biased = (int) (bits / HIDDEN_BIT);
    long significand = bits % HIDDEN_BIT + (biased == 0 ? 0 : HIDDEN_BIT);
    int shift = Long.numberOfLeadingZeros(significand);
    int exponent = Math.max(biased, 1) - EXPONENT_BIAS - shift;

    // The number and the midpoints to its neighbors, as 64-bit multiples of 2^exponent.
    BigInteger middle = BigInteger.valueOf(significand).shiftLeft(shift);
    BigInteger above = BigInteger.ONE.shiftLeft(shift - 1);
    BigInteger below = significand == HIDDEN_BIT ? above.shiftRight(1) : above;

    // Redis has a table of every eighth power of ten, rounded to 64 bits. It uses the first entry
    // that leaves at most 60 fraction bits.
    int least = (int) Math.ceil((-61 - exponent) * LOG10_OF_2);
    int tens = least + Math.floorMod(4 - least, 8);
    int twos = (int) Math.floor(tens / LOG10_OF_2) - (Long.SIZE - 1);
    BigInteger factor =
        powerOfTwo(-twos).scaleByPowerOfTen(tens).setScale(0, RoundingMode.HALF_UP).toBigInteger();
    BigDecimal unit = powerOfTwo(exponent + twos + Long.SIZE);

    return shortest(
            highHalf(middle.subtract(below), factor).add(BigDecimal.ONE).multiply(unit),
            highHalf(middle, factor).multiply(unit),
            highHalf(middle.add(above), factor).subtract(BigDecimal.ONE).multiply(unit))
        .scaleByPowerOfTen(-tens);
  }

  /** Returns the decimal in an interval that has the fewest digits and is closest to a value. */
  private static BigDecimal shortest(BigDecimal low, BigDecimal value, BigDecimal high) {
    BigDecimal best = high.setScale(1 - INTEGER_DIGITS, RoundingMode.FLOOR);
    while (best.compareTo(low) < 0) {
      best = high.setScale(best.scale() + 1, RoundingMode.FLOOR);
    }
    BigDecimal closest = value.setScale(best.scale(), RoundingMode.HALF_UP);
    return closest.max(low.setScale(best.scale(), RoundingMode.CEILING)).min(best);
  }

  /** Returns the upper 64 bits of a product, rounded. */
  private static BigDecimal highHalf(BigInteger a, BigInteger b) {
    return new BigDecimal(
        a.multiply(b).shiftRight(Long.SIZE - 1).add(BigInteger.ONE).shiftRight(1));
  }

  private static BigDecimal powerOfTwo(int exponent) {
    return exponent >= 0
        ? new BigDecimal(BigInteger.ONE.shiftLeft(exponent))
        : new BigDecimal(BigInteger.valueOf(5).pow(-exponent), -exponent);
  }
}
