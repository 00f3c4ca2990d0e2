package io.ratiskv.cli.console;

import io.ratiskv.protocol.TypedText;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses a size in bytes, such as {@code 65536}, {@code 64KiB}, {@code 256MiB} or {@code 1GiB}, or
 * -1.
 */
public final class SizeConverter implements ITypeConverter<Long> {
  /** Limits the number of digits, so that no unit can overflow a {@code long}. */
  private static final Pattern FORM = Pattern.compile("(-1|\\d{1,12})|(\\d{1,9})([KMG])iB");

  @Override
  public Long convert(String text) {
    Matcher typed = FORM.matcher(TypedText.strip(text));
    if (!typed.matches()) {
      throw new TypeConversionException(
          "'" + text + "' is not a size such as 65536, 64KiB, 256MiB or 1GiB");
    }
    return typed.group(1) != null
        ? Long.parseLong(typed.group(1))
        : Long.parseLong(typed.group(2)) << (10 * ("KMG".indexOf(typed.group(3)) + 1));
  }
}
