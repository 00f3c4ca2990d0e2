package io.ratiskv.cli.undo;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ratiskv.protocol.Positions;
import java.nio.ByteBuffer;

/** Recognizes the keys of ordered logs, whose readers an undo must not make miss an item. */
final class LogKeys {
  private LogKeys() {}

  /** Returns a value as a position that an append of this version can have, or else 0. */
  static long position(byte[] value, long version) {
    if (value.length == 0 || value.length > Positions.DIGITS) {
      return 0;
    }
    long number = 0;
    for (byte digit : value) {
      if (digit < '0' || digit > '9') {
        return 0;
      }
      // Too large a number of 19 digits becomes negative.
      number = 10 * number + (digit - '0');
    }
    return number >= version ? number : 0;
  }

  /** Returns the key of the item at a position. */
  static ByteBuffer item(byte[] counter, long position) {
    return ByteBuffer.allocate(counter.length + Positions.DIGITS)
        .put(counter)
        .put(Positions.digits(position).getBytes(ISO_8859_1))
        .flip();
  }

  /** Returns whether a key keeps the readers of a {@code KvLog} from its trimmed items. */
  static boolean isTrimMark(byte[] key) {
    return new String(key, ISO_8859_1).endsWith("#trimmed");
  }
}
