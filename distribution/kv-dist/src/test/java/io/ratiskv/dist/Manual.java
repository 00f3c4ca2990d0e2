package io.ratiskv.dist;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The shell commands and Java programs in a Markdown page.
 *
 * <p>Commands are in {@code console} blocks after {@code $}, with continuation lines after {@code
 * >}. The lines that follow a command are its expected output. A line of three dots matches any
 * lines, and three dots at the end of a line also match the rest of that line. Elsewhere they match
 * a part of their line. A program is a {@code java} block with a public class.
 */
record Manual(List<Command> commands, List<Program> programs) {
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```(\\w+)\n(.*?)^```$");
  private static final Pattern CLASS = Pattern.compile("public (?:final )?class (\\w+)");
  private static final String PROMPT = "$ ";
  private static final String CONTINUED = "> ";

  /**
   * A shell command and its expected output.
   *
   * @param line the command, which may span several lines
   * @param printed the expected output; empty matches anything
   */
  record Command(String line, List<String> printed) {
    /** Returns a pattern that matches the whole expected output. */
    Pattern pattern() {
      StringBuilder pattern = new StringBuilder();
      for (String expected : printed) {
        if (!expected.equals("...")) {
          pattern.append(Pattern.quote(expected).replace("...", "\\E.*\\Q")).append('\n');
        }
        if (expected.endsWith("...")) {
          pattern.append("(?:.*\n)*?");
        }
      }
      return Pattern.compile(pattern.toString());
    }
  }

  /**
   * A Java program.
   *
   * @param name its file name
   */
  record Program(String name, String source) {}

  static Manual read(String page) {
    List<Command> commands = new ArrayList<>();
    List<Program> programs = new ArrayList<>();
    Matcher block = BLOCK.matcher(page);
    while (block.find()) {
      if (block.group(1).equals("console")) {
        addCommands(block.group(2), commands);
      } else if (block.group(1).equals("java")) {
        Matcher type = CLASS.matcher(block.group(2));
        if (type.find()) {
          programs.add(new Program(type.group(1) + ".java", block.group(2)));
        }
      }
    }
    return new Manual(commands, programs);
  }

  private static void addCommands(String block, List<Command> commands) {
    for (String line : block.lines().toList()) {
      if (line.startsWith(PROMPT)) {
        commands.add(new Command(line.substring(PROMPT.length()), new ArrayList<>()));
        continue;
      }
      int last = commands.size() - 1;
      if (line.startsWith(CONTINUED) && commands.get(last).printed().isEmpty()) {
        String lines = commands.get(last).line() + "\n" + line.substring(CONTINUED.length());
        commands.set(last, new Command(lines, new ArrayList<>()));
      } else if (!line.isBlank()) {
        commands.get(last).printed().add(line);
      }
    }
  }
}
