package io.ratiskv.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.util.HexFormat;

/** Formats untrusted bytes so that a terminal shows them instead of interpreting them. */
public final class Printable {
  private Printable() {}

  /** Escapes invisible characters and invalid bytes as {@code \xNN}, and doubles backslashes. */
  public static String of(byte[] untrusted) {
    StringBuilder shown = new StringBuilder();
    CharsetDecoder decoder = UTF_8.newDecoder();
    ByteBuffer bytes = ByteBuffer.wrap(untrusted);
    CharBuffer valid = CharBuffer.allocate(untrusted.length);
    while (bytes.hasRemaining()) {
      decoder.reset().decode(bytes, valid.clear(), true);
      valid.flip().codePoints().forEach(each -> append(shown, each));
      if (bytes.hasRemaining()) {
        escape(shown, bytes.get());
      }
    }
    return shown.toString();
  }

  private static void append(StringBuilder shown, int codePoint) {
    if (isInvisible(codePoint)) {
      for (byte each : Character.toString(codePoint).getBytes(UTF_8)) {
        escape(shown, each);
      }
    } else {
      shown.append(codePoint == '\\' ? "\\\\" : Character.toString(codePoint));
    }
  }

  private static void escape(StringBuilder shown, byte raw) {
    shown.append("\\x").append(HexFormat.of().toHexDigits(raw));
  }

  /** Escapes the invisible characters that JSON permits in its strings. */
  public static String json(String json) {
    StringBuilder shown = new StringBuilder(json.length());
    json.codePoints()
        .forEach(
            each -> {
              if (isInvisible(each)) {
                for (char half : Character.toChars(each)) {
                  shown.append("\\u").append(HexFormat.of().toHexDigits(half));
                }
              } else {
                shown.appendCodePoint(each);
              }
            });
    return shown.toString();
  }

  private static boolean isInvisible(int codePoint) {
    int type = Character.getType(codePoint);
    return type == Character.CONTROL
        || type == Character.FORMAT
        || type == Character.LINE_SEPARATOR
        || type == Character.PARAGRAPH_SEPARATOR;
  }
}
