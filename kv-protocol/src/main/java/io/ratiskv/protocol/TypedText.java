package io.ratiskv.protocol;

/**
 * Text that people type or paste: settings, addresses, access rules. From web pages and word
 * processors it brings characters that look like an ordinary blank, or like nothing, and that would
 * become part of a name. Not for keys and values, which may have any characters.
 */
public final class TypedText {
  private TypedText() {}

  /** Without blanks at its ends, also those that nobody sees. */
  public static String strip(String text) {
    int start = 0;
    int end = text.length();
    while (start < end && isBlank(text.charAt(start))) {
      start++;
    }
    while (start < end && isBlank(text.charAt(end - 1))) {
      end--;
    }
    return text.substring(start, end);
  }

  /**
   * Returns the text.
   *
   * @throws IllegalArgumentException if it has a character that nobody sees; names it and its place
   */
  public static String check(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (isUnseen(text.charAt(i))) {
        throw new IllegalArgumentException(
            String.format(
                "invisible character U+%04X after [%s]: delete it",
                (int) text.charAt(i), text.substring(0, i)));
      }
    }
    return text;
  }

  /**
   * Strips and checks a text.
   *
   * @param name of the text, for the message
   */
  public static String clean(String name, String text) {
    try {
      return check(strip(text));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
    }
  }

  private static boolean isBlank(char c) {
    return Character.isWhitespace(c) || isUnseen(c);
  }

  /** Not the wide blank of Chinese and Japanese, nor what joins letters in Persian and Hindi. */
  private static boolean isUnseen(char c) {
    return c > '~'
        && c != '\u3000'
        && c != '\u200C'
        && c != '\u200D'
        && (Character.isSpaceChar(c) || Character.getType(c) == Character.FORMAT);
  }
}
