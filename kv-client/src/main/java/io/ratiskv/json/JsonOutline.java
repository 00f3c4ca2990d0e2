package io.ratiskv.json;

import java.util.Arrays;

/** Steps through the brackets and property names of a JSON text, and skips its scalar values. */
final class JsonOutline {
  private static final byte END = 0;

  private final byte[] json;
  private int position;

  /** The bounds of the last string, which is a name if a colon follows. */
  private int stringStart;

  private int stringEnd;

  private JsonOutline(byte[] json) {
    this.json = json;
  }

  /**
   * Returns whether two texts have the same names in the same order and nesting. This is much
   * cheaper than decoding them, and does not fail on malformed input.
   */
  static boolean isSame(byte[] first, byte[] second) {
    JsonOutline one = new JsonOutline(first);
    JsonOutline other = new JsonOutline(second);
    while (true) {
      byte mark = one.nextMark();
      if (mark != other.nextMark() || (mark == ':' && !one.hasNameOf(other))) {
        return false;
      }
      if (mark == END) {
        return true;
      }
    }
  }

  private byte nextMark() {
    int at = position;
    while (at < json.length) {
      byte next = json[at++];
      if (next == '"') {
        stringStart = at;
        while (at < json.length && json[at] != '"') {
          at += json[at] == '\\' ? 2 : 1;
        }
        stringEnd = at++;
      } else if (next == ':' || next == '{' || next == '}' || next == '[' || next == ']') {
        position = at;
        return next;
      }
    }
    return END;
  }

  private boolean hasNameOf(JsonOutline other) {
    return Arrays.equals(
        json, stringStart, stringEnd, other.json, other.stringStart, other.stringEnd);
  }
}
