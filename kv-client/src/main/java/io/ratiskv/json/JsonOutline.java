package io.ratiskv.json;

import java.util.Arrays;
import java.util.function.BiConsumer;

/** Steps through the brackets and property names of a JSON text, and skips its scalar values. */
final class JsonOutline {
  private static final byte END = 0;

  private final byte[] json;
  private int position;

  /** The bounds of the last string, which is a name if a colon follows. */
  private int stringStart;

  private int stringEnd;

  /** The end of the last stretch that both texts have in common. No byte is compared twice. */
  private int compared;

  private JsonOutline(byte[] json) {
    this.json = json;
  }

  /**
   * Returns whether two texts have the same names in the same order and nesting. This is much
   * cheaper than decoding them, and does not fail on malformed input.
   */
  static boolean isSame(byte[] first, byte[] second) {
    return matches(first, second, JsonOutline::skipCommonText);
  }

  /** Like {@link #isSame}, but the second text may have more elements after an unchanged array. */
  static boolean isExtended(byte[] first, byte[] second) {
    return matches(first, second, JsonOutline::skipExtendedArray);
  }

  /** Like {@link #isSame}, but the objects of the second text may have more properties. */
  static boolean isWithin(byte[] first, byte[] second) {
    JsonOutline one = new JsonOutline(first);
    JsonOutline other = new JsonOutline(second);
    while (true) {
      byte mark = one.nextMark();
      byte found = other.nextMark();
      while (found == ':' && (mark == '}' || (mark == ':' && !one.hasNameOf(other)))) {
        found = other.markAfterValue();
      }
      if (mark != found || mark == END) {
        return mark == found;
      }
    }
  }

  /** Skips the value after a colon, and returns the next mark of its object. */
  private byte markAfterValue() {
    byte mark = nextMark();
    if (mark != '{' && mark != '[') {
      return mark;
    }
    return leavesContainer(json.length) ? nextMark() : END;
  }

  private static boolean matches(
      byte[] first, byte[] second, BiConsumer<JsonOutline, JsonOutline> skip) {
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
      skip.accept(one, other);
    }
  }

  /**
   * Skips what follows in both texts alike, up to a place that is certainly outside a string. A
   * quote after a letter is neither escaped nor the start of a string.
   */
  private void skipCommonText(JsonOutline other) {
    if (position < compared) {
      return;
    }
    int length = commonLength(other);
    compared = position + length;
    for (; length > 1; length--) {
      if (json[position + length - 1] == '"' && Character.isLetter(json[position + length - 2])) {
        skip(length);
        other.skip(length);
        return;
      }
    }
  }

  /** Skips an array that has just begun, if the other's array starts with the same bytes. */
  private void skipExtendedArray(JsonOutline other) {
    if (json[position - 1] != '[') {
      return;
    }
    int start = position;
    if (start >= compared) {
      compared = start + commonLength(other);
    }
    if (leavesContainer(compared)) {
      other.skip(position - 1 - start);
      var _ = other.leavesContainer(other.json.length);
    } else {
      skip(start - position);
    }
  }

  /** Steps past the closing bracket; returns false unless its index is within the limit. */
  private boolean leavesContainer(int limit) {
    for (int depth = 1; depth > 0; ) {
      byte mark = nextMark();
      if (mark == END || position - 1 > limit) {
        return false;
      }
      depth += mark == '[' || mark == '{' ? 1 : mark == ']' || mark == '}' ? -1 : 0;
    }
    return true;
  }

  private int commonLength(JsonOutline other) {
    int length =
        Arrays.mismatch(json, position, json.length, other.json, other.position, other.json.length);
    return length < 0 ? json.length - position : length;
  }

  private void skip(int length) {
    position += length;
    stringStart = 0;
    stringEnd = 0;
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
