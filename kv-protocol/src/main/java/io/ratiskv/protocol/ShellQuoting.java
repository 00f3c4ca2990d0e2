package io.ratiskv.protocol;

import java.util.regex.Pattern;

/** Quotes the arguments of the commands that messages suggest. */
public final class ShellQuoting {
  /** zsh expands a leading equals sign. */
  private static final Pattern PLAIN = Pattern.compile("(?!=)[A-Za-z0-9_./:=,@%+-]+");

  private ShellQuoting() {}

  /** Quotes a word if necessary, so that a POSIX shell reads it back unchanged. */
  public static String quote(String word) {
    return PLAIN.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
