package io.ratiskv.cli.console;

import java.util.List;
import java.util.Set;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** Finds command lines that are valid, but probably do not say what their user meant. */
public final class Arguments {
  /** The labels of arguments whose empty value would mean every key or the working directory. */
  private static final Set<String> NEVER_EMPTY = Set.of("PREFIX", "WHO", "DIR", "PATH");

  private Arguments() {}

  /**
   * Applies the rules that all commands share.
   *
   * @throws ParameterException if a request for help may be data, or if an argument is empty, as it
   *     is when a script's variable is not set
   */
  public static void check(ParseResult kv) {
    boolean asksForHelp = false;
    for (ParseResult command = kv; command != null; command = command.subcommand()) {
      if (command.commandSpec().helpCommand()) {
        return;
      }
      asksForHelp |= command.isUsageHelpRequested() || command.isVersionHelpRequested();
      if (asksForHelp
          && !(command.matchedPositionals().isEmpty() && command.unmatched().isEmpty())) {
        throw new ParameterException(
            command.commandSpec().commandLine(),
            "-h, --help and --version cannot be combined with other arguments, so nothing was done."
                + " Put -- before a key, a value or a command that contains them."
                + " To name a server, use --endpoints");
      }
      for (ArgSpec argument : command.matchedArgs()) {
        String label = argument.paramLabel();
        boolean needsValue =
            NEVER_EMPTY.contains(label) || (argument.isPositional() && label.equals("FILE"));
        if (needsValue && argument.originalStringValues().contains("")) {
          String name = argument instanceof OptionSpec option ? option.longestName() : label;
          throw new ParameterException(
              command.commandSpec().commandLine(),
              name + " is empty, as it is if a variable is not set. Give it a value, or omit it");
        }
      }
    }
  }

  /** Returns the number of words after the first {@code --}, or -1 if there is no such word. */
  public static int countAfterDelimiter(ParseResult command) {
    List<String> words = command.originalArgs();
    int delimiter = words.indexOf("--");
    return delimiter < 0 ? -1 : words.size() - delimiter - 1;
  }

  /** Returns the options and parameters that follow the first word of a parameter, in order. */
  public static List<ArgSpec> after(ParseResult command, String label) {
    return command.matchedArgs().stream()
        .dropWhile(argument -> !(argument.isPositional() && argument.paramLabel().equals(label)))
        .skip(1)
        .toList();
  }
}
