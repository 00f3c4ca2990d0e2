package io.ratiskv.cli.console;

import java.io.File;
import java.util.regex.Pattern;

/** The rules for text that the {@code kv} command applies only on Windows. */
public final class Windows {
  /** Whether this process runs on Windows. */
  public static final boolean IS_CURRENT = File.separatorChar == '\\';

  private static final Pattern WITHOUT_DRIVE = Pattern.compile("(?s)/(?!/).*");
  private static final Pattern SAFE_IN_QUOTES =
      Pattern.compile("[^\"$%!`\\p{Cntrl}]*[^\"$%!`\\\\\\p{Cntrl}]");

  private Windows() {}

  /**
   * Rejects a settings file in which a backslash of a path would be read as an escape.
   *
   * @throws IllegalArgumentException naming the line
   */
  public static void checkSettings(String text) {
    int number = 0;
    for (String line : text.lines().map(String::strip).toList()) {
      number++;
      boolean isComment = line.startsWith("#") || line.startsWith("!");
      // A backslash after a comma or a space continues a list on the next line.
      if (!isComment && line.replaceAll("\\\\[\\\\:=]|[, ]\\\\$", "").contains("\\")) {
        throw new IllegalArgumentException(
            "line " + number + " would lose a backslash: write / or \\\\ instead");
      }
    }
  }

  /**
   * Rejects a path of Git Bash, such as {@code /c/data}, which Java would look for elsewhere.
   *
   * @throws IllegalArgumentException naming the path
   */
  static void checkPath(String path) {
    if (WITHOUT_DRIVE.matcher(path).matches()) {
      throw new IllegalArgumentException(
          "[" + path + "] has no drive: write a relative path, or one such as C:/data");
    }
  }

  /** Quotes a word with double quotes if that is safe, because cmd.exe knows no others. */
  static String quote(String word) {
    String posix = ShellWords.quote(word);
    return !posix.equals(word) && SAFE_IN_QUOTES.matcher(word).matches() ? '"' + word + '"' : posix;
  }
}
