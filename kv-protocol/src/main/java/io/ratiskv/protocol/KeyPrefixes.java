package io.ratiskv.protocol;

import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Splits keys into parts that end with {@code /}, {@code #} or {@code :}. The first byte of a part
 * never ends it, so {@code /a/b} starts with {@code /a/}. All keys with a prefix that consists of
 * whole parts are split alike, so they are adjacent in a scan.
 */
public final class KeyPrefixes {
  private KeyPrefixes() {}

  /** Returns the index after the separator of the part at {@code start}; -1 if it has none. */
  public static int endOfPart(ByteString key, int start) {
    for (int i = start + 1; i < key.size(); i++) {
      byte next = key.byteAt(i);
      if (next == '/' || next == '#' || next == ':') {
        return i + 1;
      }
    }
    return -1;
  }
}
