package io.ratiskv.redis.lua;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Converts numbers as the C library does for Redis on x86-64 Linux. */
public final class LuaNumbers {
  private static final Pattern NUMBER =
      Pattern.compile(
          "\\s*+([+-]?)(?:((?:\\d++\\.?\\d*+|\\.\\d++)(?:e[+-]?\\d++)?)"
              + "|(0x(?:[\\da-f]++\\.?[\\da-f]*+|\\.[\\da-f]++))(p[+-]?\\d++)?"
              + "|(inf(?:inity)?)|nan(?:\\(\\w*+\\))?)\\s*+(?:\\x00.*+)?",
          Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

  private static final Pattern INTEGER =
      Pattern.compile("\\s*+([+-]?)([\\da-zA-Z]++)\\s*+(?:\\x00.*+)?", Pattern.DOTALL);

  private static final BigInteger MAX_UNSIGNED = BigInteger.TWO.pow(64).subtract(BigInteger.ONE);
  private static final int STRING_DIGITS = 14;

  private LuaNumbers() {}

  /** Parses like {@code strtod}; returns null if the text is not a number. */
  static @Nullable Double parse(String text) {
    Matcher parts = NUMBER.matcher(text);
    if (!parts.matches()) {
      return null;
    }
    double value = parts.group(5) == null ? Double.NaN : Double.POSITIVE_INFINITY;
    if (parts.group(2) != null) {
      value = Double.parseDouble(parts.group(2));
    } else if (parts.group(3) != null) {
      value = Double.parseDouble(parts.group(3) + (parts.group(4) == null ? "p0" : parts.group(4)));
    }
    return parts.group(1).equals("-") ? -value : value;
  }

  /** Parses like {@code strtoul}, which saturates at 64 bits and wraps negative numbers. */
  static @Nullable Double parse(String text, int base) {
    Matcher parts = INTEGER.matcher(text);
    if (!parts.matches()) {
      return null;
    }
    String digits = base == 16 ? parts.group(2).replaceFirst("^0[xX](?=.)", "") : parts.group(2);
    if (digits.chars().anyMatch(digit -> Character.digit(digit, base) < 0)) {
      return null;
    }
    digits = digits.replaceFirst("^0+(?=.)", "");
    BigInteger value = new BigInteger(digits.substring(0, Math.min(digits.length(), 65)), base);
    if (value.bitLength() > Long.SIZE) {
      return MAX_UNSIGNED.doubleValue();
    }
    return (parts.group(1).equals("-") ? value.negate().and(MAX_UNSIGNED) : value).doubleValue();
  }

  /** Truncates like a C cast, which yields {@code Long.MIN_VALUE} if the number is out of range. */
  public static long toLong(double number) {
    return Math.abs(number) < 0x1p63 ? (long) number : Long.MIN_VALUE;
  }

  /** Formats as {@code tostring} does: {@code %.14g}. */
  static String toText(double number) {
    String sign = Double.doubleToRawLongBits(number) < 0 ? "-" : "";
    if (!Double.isFinite(number) || number == 0) {
      return sign + (number == 0 ? "0" : Double.isNaN(number) ? "nan" : "inf");
    }
    BigDecimal rounded =
        new BigDecimal(number)
            .round(new MathContext(STRING_DIGITS, RoundingMode.HALF_EVEN))
            .stripTrailingZeros();
    int exponent = rounded.precision() - rounded.scale() - 1;
    return exponent >= -4 && exponent < STRING_DIGITS
        ? rounded.toPlainString()
        : String.format(
            Locale.ROOT,
            "%se%+03d",
            rounded.scaleByPowerOfTen(-exponent).toPlainString(),
            exponent);
  }
}
