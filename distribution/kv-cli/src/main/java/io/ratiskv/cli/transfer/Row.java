package io.ratiskv.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.protocol.Limits;

/**
 * One key to import. The constructor throws a {@link BadFileException} if the store would reject
 * it.
 *
 * @param line the 1-based line on which the row starts
 * @param ttlMillis 0 if the key never expires
 */
@SuppressWarnings("ArrayRecordComponent") // Rows are never compared.
record Row(long line, byte[] key, byte[] value, long ttlMillis) {
  Row {
    if (key.length == 0) {
      throw new BadFileException(line, "the key is empty");
    }
    checkLength(line, "key", key, Limits.MAX_KEY_BYTES);
    checkLength(line, "value", value, Limits.MAX_VALUE_BYTES);
  }

  private static void checkLength(long line, String name, byte[] bytes, int limit) {
    if (bytes.length > limit) {
      throw new BadFileException(
          line, "the %s has %d bytes, limit %d".formatted(name, bytes.length, limit));
    }
  }

  /** Encodes text as UTF-8, rejecting unpaired surrogates with an error for the given line. */
  static byte[] utf8(long line, String text) {
    if (text.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
      throw new BadFileException(line, "the text is not valid Unicode: unpaired surrogate");
    }
    return text.getBytes(UTF_8);
  }
}
