package io.ratiskv.cli.diagnose;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Formats numbers for people, and untrusted text so that a terminal does not interpret it. */
final class Formats {
  private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB");

  private Formats() {}

  static String number(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  static String size(long bytes) {
    double amount = (double) bytes;
    int unit = 0;
    for (; amount >= 1024 && unit < UNITS.size() - 1; unit++) {
      amount /= 1024;
    }
    return String.format(Locale.ROOT, unit == 0 ? "%.0f %s" : "%.1f %s", amount, UNITS.get(unit));
  }

  static String duration(long millis) {
    long seconds = millis / 1000;
    if (seconds < 120) {
      return String.format(Locale.ROOT, "%.1f s", millis / 1000.0);
    } else if (seconds < 2 * 3600) {
      return seconds / 60 + " min";
    }
    return seconds < 48 * 3600 ? seconds / 3600 + " h" : seconds / (24 * 3600) + " d";
  }

  /** Returns a text like {@link #key}, or a dash if it is empty. */
  static String text(String untrusted) {
    return untrusted.isEmpty() ? "-" : key(ByteString.copyFromUtf8(untrusted));
  }

  /** Escapes invisible characters and invalid bytes as {@code \xNN}, and doubles backslashes. */
  static String key(ByteString key) {
    StringBuilder shown = new StringBuilder();
    CharsetDecoder decoder = UTF_8.newDecoder();
    ByteBuffer bytes = key.asReadOnlyByteBuffer();
    CharBuffer valid = CharBuffer.allocate(key.size());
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
  static String json(String json) {
    StringBuilder shown = new StringBuilder();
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
