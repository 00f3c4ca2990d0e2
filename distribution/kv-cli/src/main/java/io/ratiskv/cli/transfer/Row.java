package io.ratiskv.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.internal.KeyText;
import io.ratiskv.protocol.Limits;
import org.apache.ratis.thirdparty.com.google.common.base.Utf8;

/**
 * One key to import. The constructor throws a {@link BadFileException} if the store would reject
 * it.
 *
 * @param line the 1-based line on which the row starts
 * @param ttlMillis 0 if the key never expires
 */
@SuppressWarnings("ArrayRecordComponent") // Rows are never compared.
public record Row(long line, byte[] key, byte[] value, long ttlMillis) {
  private static final int SHOWN_KEY_CHARS = 200;

  public Row {
    if (key.length == 0) {
      throw new BadFileException(line, "the key is empty");
    }
    checkLength(line, key, "key", key, Limits.MAX_KEY_BYTES);
    checkLength(line, key, "value", value, Limits.MAX_VALUE_BYTES);
  }

  private static void checkLength(long line, byte[] key, String name, byte[] bytes, int limit) {
    if (bytes.length > limit) {
      throw new BadFileException(
          line, key, "the %s has %d bytes, limit %d".formatted(name, bytes.length, limit));
    }
  }

  /** Names a key in a message, on one line and without control characters. */
  public static String describe(byte[] key) {
    byte[] shown = KeyText.head(key, SHOWN_KEY_CHARS);
    return "key " + KeyText.quote(shown) + (shown.length < key.length ? "..." : "");
  }

  /** Encodes text as UTF-8, rejecting unpaired surrogates with an error for the given line. */
  static byte[] utf8(long line, String text) {
    try {
      var _ = Utf8.encodedLength(text);
    } catch (IllegalArgumentException e) {
      throw new BadFileException(line, "the text is not valid Unicode: unpaired surrogate");
    }
    return text.getBytes(UTF_8);
  }
}
