package io.ratiskv.it;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds what would fail if a command were pasted into an interactive zsh, or on a Mac. */
final class PastedCommands {
  private record Rule(String remedy, Pattern pattern) {
    Rule(String remedy, String regex) {
      this(remedy, Pattern.compile(regex));
    }
  }

  /** Rules for a line whose quoted parts have been emptied. */
  private static final List<Rule> ANYWHERE =
      List.of(
          new Rule("zsh has no interactive comments", "(^|\\s)#"),
          new Rule("put the remark on a line of prose", "\\S {2,}[(\\w]"),
          new Rule("give sed -i a suffix", "\\bsed( -\\w+)* -[a-zA-Z]*i('')?( |$)"),
          new Rule("use eval: Bash 3.2 ignores this", "(\\bsource|(^|\\s)\\.) <\\((?!.* zsh\\))"),
          new Rule("use source: zsh needs the script's aliases", "\\beval .*completion zsh"),
          new Rule("zsh has no jobs in a subshell", "\\$\\(jobs\\b"),
          new Rule("use an array: zsh splits no variable", "^\\w+=(['\"])- \\1"),
          new Rule("quote it: zsh fails if a pattern matches no file", "(:\\d+|://)\\S*[?*\\[]"),
          new Rule("quote it: zsh fails if a pattern matches no file", "\\s-\\S+=\\S*[?*\\[]"),
          new Rule("zsh reserves this variable", "(^|[;\\s])(for )?(path|status|watch)(=| in )"));

  private static final List<Rule> ON_A_MAC =
      List.of(
          new Rule("BSD's paste needs a file or -", "\\bpaste( -\\w\\S*)* *($|[|)])"),
          new Rule(
              "only GNU's tool has this option",
              "\\b(date( -\\w+)* -[Id]|grep( -\\w+)* -\\w*P|stat -c|(cp|mv) -\\w*[tT]|head -n -"
                  + "|(cp|date|mv|rm|sed) --\\w)"),
          new Rule("a Mac lacks this command", "(^|[;|(&] *)(mapfile|nproc|tac|timeout)\\b"));

  private static final Pattern QUOTED = Pattern.compile("'[^']*'|\"(?:[^\"\\\\]|\\\\.)*\"");
  private static final Pattern HERE_DOCUMENT = Pattern.compile("(?<!<)<< ?'?(\\w+)");

  /** Matches an indented line that is a command, and not a formula, a table or Java code. */
  private static final Pattern INDENTED =
      Pattern.compile(
          " {4,}((\\w+=\\S+ )*(\\S*/\\S+|cd|curl|date|docker|export|grep|java|jcmd|kv|mvn|plain|ratis"
              + "|redis-cli|sed|source|tar|unzip)( (?! *(read|write)\\b).*)?)");

  private static final Pattern INLINE = Pattern.compile("`((?:\\./)?(?:kv|mvnw?|curl|sed) [^`]+)`");

  /** Matches an example in a help text: a Java string that starts with two spaces. */
  private static final Pattern EXAMPLE = Pattern.compile("(?m)^ +\" {2,}([a-z(-].*)\",?$");

  private PastedCommands() {}

  /** Returns the lines of the commands in a Markdown page, without here-documents. */
  static List<String> inPage(String page) {
    List<String> commands = new ArrayList<>();
    String block = "";
    String end = "";
    for (String line : page.lines().toList()) {
      String text = line.strip();
      Matcher indented = INDENTED.matcher(line);
      if (text.startsWith("```")) {
        block = block.isEmpty() ? text : "";
      } else if (block.isEmpty() && indented.matches()) {
        commands.add(indented.group(1));
      } else if (block.isEmpty()) {
        INLINE.matcher(line).results().forEach(match -> commands.add(match.group(1)));
      } else if (block.matches("```(ba|z)?sh")
          || (block.equals("```console") && text.matches("[$>] .*"))) {
        String command = text.replaceFirst("^[$>] +", "");
        if (end.isEmpty()) {
          commands.add(command);
          Matcher here = HERE_DOCUMENT.matcher(command);
          end = here.find() ? here.group(1) : "";
        } else if (command.equals(end)) {
          end = "";
        }
      }
    }
    return commands;
  }

  /** Returns the examples in the help texts of a Java source file. */
  static List<String> inHelp(String source) {
    return EXAMPLE
        .matcher(source)
        .results()
        .map(match -> match.group(1).replaceAll("\\\\(.)", "$1"))
        .toList();
  }

  /**
   * Returns each faulty command with its remedy.
   *
   * @param isForLinux whether the commands may use GNU's tools
   */
  static List<String> faults(List<String> commands, boolean isForLinux) {
    List<Rule> rules = new ArrayList<>(ANYWHERE);
    if (!isForLinux) {
      rules.addAll(ON_A_MAC);
    }
    List<String> faults = new ArrayList<>();
    for (String command : commands) {
      String bare = QUOTED.matcher(command).replaceAll(match -> outline(match.group()));
      rules.stream()
          .filter(rule -> rule.pattern().matcher(bare).find())
          .forEach(rule -> faults.add(command + "  <- " + rule.remedy()));
    }
    return faults;
  }

  /** Empties a quoted text, except for a command substitution or the outline of an option list. */
  private static String outline(String quoted) {
    if (quoted.startsWith("\"$(")) {
      return Matcher.quoteReplacement(quoted);
    }
    return quoted.matches(".-.* .*") ? "'- '" : "''";
  }
}
