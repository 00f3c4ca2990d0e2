package io.ratiskv.cli.console;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A command's arguments in environment variables. From real arguments, {@code java.exe} drops the
 * characters outside the system's code page, and it expands {@code *} and {@code ?} to file names.
 */
public final class WindowsArguments {
  /** With a number from 1, the name of a variable that holds an x and then one argument. */
  private static final String WORD = "_kv_word_";

  /** What {@code kv.cmd} appends to its arguments. */
  private static final String END = " .";

  private static final Pattern OPTION = Pattern.compile("--[a-z-]+=");

  private WindowsArguments() {}

  /** Stores arguments for {@link #ofVariables}. */
  public static void put(List<String> words, Map<String, String> environment) {
    for (int i = 0; i < words.size(); i++) {
      environment.put(WORD + (i + 1), "x" + words.get(i));
    }
  }

  /**
   * Returns the arguments that {@link #put} or the launcher for Git Bash has stored.
   *
   * @throws IllegalArgumentException if one is missing
   */
  public static List<String> ofVariables(Map<String, String> environment, int count) {
    List<String> words = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      String word = environment.getOrDefault(WORD + i, "");
      if (!word.startsWith("x")) {
        throw new IllegalArgumentException("argument " + i + " did not reach Java");
      }
      words.add(word.substring(1));
    }
    return words;
  }

  /**
   * Returns the arguments of {@code kv.cmd}.
   *
   * @throws IllegalArgumentException if they may not be what the user typed
   */
  public static List<String> ofBatchFile(Map<String, String> environment) {
    String marked = environment.getOrDefault("_kv_line", "");
    if (!marked.endsWith(END)) {
      throw changed();
    }
    String line = marked.substring(0, marked.length() - END.length());
    checkCaller(
        environment.getOrDefault("_kv_caller", ""),
        environment.getOrDefault("_kv_script", ""),
        line.strip());
    return split(line);
  }

  /**
   * PowerShell and other programs run a batch file through a new {@code cmd.exe}, and do not
   * protect its arguments from that shell. But the shell's own command line still has them
   * unchanged.
   */
  private static void checkCaller(String caller, String script, String line) {
    String path = "(?iu:" + Pattern.quote(script) + ")";
    Matcher call = Pattern.compile("(?i:/c) *(\"*)" + path).matcher(caller);
    if (!script.isEmpty() && call.find()) {
      // Windows doubles the first quote. Otherwise a person may have added a pipe or a redirection.
      String end = call.group(1).length() > 1 ? "\\s*\"$" : "(\\s*\"?$|\\s+\\d?[<>|&])";
      if (!Pattern.compile(path + "\"?\\s*" + Pattern.quote(line) + end).matcher(caller).find()) {
        throw changed();
      }
    }
  }

  private static IllegalArgumentException changed() {
    return new IllegalArgumentException(
        "cmd.exe has changed an argument with %, ^, &, |, <, > or a line break: type the command in"
            + " 'kv shell', or pass the value on standard input");
  }

  /**
   * Splits a command line as Windows programs do: backslashes are special only before a quote, and
   * two quotes inside quotes are one. But quotes must enclose a whole word or an option's value,
   * because Windows programs silently drop the others, such as those of JSON.
   */
  private static List<String> split(String line) {
    List<String> words = new ArrayList<>();
    StringBuilder word = new StringBuilder();
    boolean isWord = false;
    boolean isQuoted = false;
    int backslashes = 0;
    for (int i = 0; i < line.length(); i++) {
      char next = line.charAt(i);
      if (!isQuoted && isBreak(line, i)) {
        if (isWord) {
          words.add(word.toString());
        }
        word.setLength(0);
        isWord = false;
      } else if (next == '"') {
        word.setLength(word.length() - (backslashes + 1) / 2);
        if (backslashes % 2 == 1) {
          word.append(next);
        } else if (isQuoted && line.startsWith("\"", i + 1)) {
          word.append(line.charAt(++i));
        } else if (isQuoted ? isBreak(line, i + 1) : !isWord || OPTION.matcher(word).matches()) {
          isQuoted = !isQuoted;
        } else {
          throw ambiguous(words.size() + 1);
        }
        isWord = true;
      } else {
        word.append(next);
        isWord = true;
      }
      backslashes = next == '\\' ? backslashes + 1 : 0;
    }
    if (isQuoted) {
      throw ambiguous(words.size() + 1);
    }
    if (isWord) {
      words.add(word.toString());
    }
    return words;
  }

  private static boolean isBreak(String line, int index) {
    return index == line.length() || line.charAt(index) == ' ' || line.charAt(index) == '\t';
  }

  private static IllegalArgumentException ambiguous(int position) {
    return new IllegalArgumentException(
        "the quotes in argument "
            + position
            + " are ambiguous: enclose the whole argument in double quotes, and double each quote"
            + " inside it and a backslash at its end; or type the command in 'kv shell'");
  }
}
