package io.ratiskv.cli.console;

import io.ratiskv.internal.KeyText;
import java.util.HexFormat;

/** Formats untrusted JSON so that a terminal shows it instead of interpreting it. */
public final class Printable {
  private Printable() {}

  /** Escapes the invisible characters that JSON permits in its strings. */
  public static String json(String json) {
    StringBuilder shown = new StringBuilder(json.length());
    json.codePoints()
        .forEach(each -> {
          if (KeyText.isInvisible(each)) {
            for (char half : Character.toChars(each)) {
              shown.append("\\u").append(HexFormat.of().toHexDigits(half));
            }
          } else {
            shown.appendCodePoint(each);
          }
        });
    return shown.toString();
  }
}
