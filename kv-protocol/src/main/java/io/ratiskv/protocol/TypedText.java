package io.ratiskv.protocol;

/**
 * Cleans text that users type or paste: settings, addresses and access rules. Text from web pages
 * and word processors can contain invisible characters and non-breaking spaces, which would become
 * part of a name. Not for keys and values, which may contain any character.
 */
public final class TypedText {
  private TypedText() {}

  /** Removes leading and trailing whitespace and invisible characters. */
  public static String strip(String text) {
    int start = 0;
    int end = text.length();
    while (start < end && isStrippable(text.charAt(start))) {
      start++;
    }
    while (start < end && isStrippable(text.charAt(end - 1))) {
      end--;
    }
    return text.substring(start, end);
  }

  /**
   * Returns the text unchanged if it contains no invisible character.
   *
   * @throws IllegalArgumentException naming the first invisible character and its position
   */
  public static String check(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (isInvisible(text.charAt(i))) {
        throw new IllegalArgumentException(
            String.format(
                "invisible character U+%04X after [%s]: delete it",
                (int) text.charAt(i), text.substring(0, i)));
      }
    }
    return text;
  }

  /**
   * Applies {@link #strip} and then {@link #check} to a text.
   *
   * @param name identifies the text in the error message
   */
  public static String clean(String name, String text) {
    try {
      return check(strip(text));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
    }
  }

  private static boolean isStrippable(char c) {
    return Character.isWhitespace(c) || isInvisible(c);
  }

  /**
   * Returns whether a character is invisible or looks like an ordinary space. The ideographic space
   * and the zero-width joiners are allowed, because Chinese, Japanese, Persian and Hindi use them.
   */
  private static boolean isInvisible(char c) {
    return c > '~'
        && c != '\u3000'
        && c != '\u200C'
        && c != '\u200D'
        && (Character.isSpaceChar(c) || Character.getType(c) == Character.FORMAT);
  }
}
