package io.ratiskv.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.util.Arrays;
import java.util.HexFormat;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Shows keys in exceptions, logs and reports. The result is one line of printable text, UTF-8 text
 * stays readable, and different keys have different results.
 */
public final class KeyText {
  private KeyText() {}

  /** Returns the {@linkplain #of(byte[]) text} in double quotes, with its own quotes escaped. */
  public static String quote(byte[] key) {
    return '"' + of(key).replace("\"", "\\\"") + '"';
  }

  /** Quotes a key like {@link #quote(byte[])}. */
  public static String quote(ByteString key) {
    return quote(key.toByteArray());
  }

  /** Quotes a key that is encoded as UTF-8. */
  public static String quote(String key) {
    return quote(key.getBytes(UTF_8));
  }

  /** Returns the text of a key that is encoded as UTF-8. */
  public static String of(String key) {
    return of(key.getBytes(UTF_8));
  }

  /** Escapes invisible characters and invalid bytes as {@code \xNN}, and doubles backslashes. */
  public static String of(byte[] key) {
    StringBuilder shown = new StringBuilder();
    CharsetDecoder decoder = UTF_8.newDecoder();
    ByteBuffer bytes = ByteBuffer.wrap(key);
    CharBuffer valid = CharBuffer.allocate(key.length);
    while (bytes.hasRemaining()) {
      decoder.reset().decode(bytes, valid.clear(), true);
      valid.flip().codePoints().forEach(each -> append(shown, each));
      if (bytes.hasRemaining()) {
        escape(shown, bytes.get());
      }
    }
    return shown.toString();
  }

  /** Returns the start of a key, up to a number of characters. An invalid byte counts as one. */
  public static byte[] head(byte[] key, int maxChars) {
    CharsetDecoder decoder = UTF_8.newDecoder();
    ByteBuffer bytes = ByteBuffer.wrap(key);
    CharBuffer chars = CharBuffer.allocate(maxChars);
    while (decoder.decode(bytes, chars, true).isError() && chars.hasRemaining()) {
      chars.put((char) bytes.get());
    }
    return Arrays.copyOf(key, bytes.position());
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

  /** Returns whether a terminal would interpret or hide a character instead of showing it. */
  public static boolean isInvisible(int codePoint) {
    int type = Character.getType(codePoint);
    return type == Character.CONTROL
        || type == Character.FORMAT
        || type == Character.LINE_SEPARATOR
        || type == Character.PARAGRAPH_SEPARATOR;
  }
}
