package io.ratiskv.cli;

import io.ratiskv.cli.console.WordReader;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Extracts the example command lines from the printed help. */
public final class HelpExamples {
  /** A call of kv, up to a comment in the second column or an operator of the shell. */
  private static final Pattern CALL =
      Pattern.compile("(?m)(?:^  |\\| |do |<\\()kv (.*?)(?=  | [|<>]|;|\\)$|$)");

  private HelpExamples() {}

  /** Returns the arguments of each call of {@code kv} in a command's examples. */
  public static List<String[]> of(String command) throws IOException {
    String help = Run.kv("help", command).out();
    Matcher call = CALL.matcher(help.replaceAll("\\\\\n +", ""));
    List<String[]> examples = new ArrayList<>();
    while (call.find()) {
      examples.add(new WordReader(new StringReader(call.group(1))).next().toArray(String[]::new));
    }
    return examples;
  }
}
