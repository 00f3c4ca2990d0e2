package io.ratiskv.cli.console;

import io.ratiskv.protocol.ShellQuoting;
import java.util.List;
import java.util.stream.Collectors;

/** Formats command lines that can be pasted into a POSIX shell. */
public final class ShellWords {
  private ShellWords() {}

  public static String join(List<String> words) {
    return words.stream()
        .map(Windows.IS_CURRENT ? Windows::quote : ShellWords::quote)
        .collect(Collectors.joining(" "));
  }

  /** Quotes a word if necessary, so that a shell or {@link WordReader} reads it back unchanged. */
  public static String quote(String word) {
    return ShellQuoting.quote(word);
  }
}
