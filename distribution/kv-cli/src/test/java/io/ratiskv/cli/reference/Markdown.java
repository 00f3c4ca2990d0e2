package io.ratiskv.cli.reference;

import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Builds a Markdown page from blocks, and converts help texts to Markdown. Not thread-safe. */
final class Markdown {
  /** Matches quoted text (group 1), an option or variable (2), or a character to escape (3). */
  private static final Pattern MARKUP =
      Pattern.compile(
          "(?<!\\w)'([^']+)'(?!\\w)|((?<![\\w-])--[a-z][a-z-]*|\\$?\\bKV_\\w*)|([<*_\\\\\\[])");

  private final StringBuilder page = new StringBuilder();

  /** Adds a heading or a paragraph. */
  void block(String text) {
    page.append('\n').append(text).append('\n');
  }

  void codeBlock(List<String> lines) {
    block("```text\n" + String.join("\n", lines) + "\n```");
  }

  /** Adds a table, unless it has no rows. */
  void table(List<String> titles, List<List<String>> rows) {
    if (!rows.isEmpty()) {
      block(row(titles) + "\n" + "|---".repeat(titles.size()) + "|");
      rows.forEach(cells -> page.append(row(cells)).append('\n'));
    }
  }

  private static String row(List<String> cells) {
    List<String> escaped = cells.stream().map(cell -> cell.replace("|", "\\|")).toList();
    return "| " + String.join(" | ", escaped) + " |";
  }

  /** Converts help text to Markdown, with quoted commands, options and variables as code. */
  static String prose(String... help) {
    String text = String.join(" ", help).replace("%n", " ").replaceAll("\\s+", " ").strip();
    return MARKUP.matcher(text).replaceAll(found -> Matcher.quoteReplacement(markup(found)));
  }

  private static String markup(MatchResult found) {
    if (found.group(3) != null) {
      return "\\" + found.group(3);
    }
    return code(found.group(1) != null ? found.group(1) : found.group(2));
  }

  static String code(String text) {
    return "`" + text + "`";
  }

  /** Returns a link to a heading. An empty {@code file} means the same page. */
  static String link(String text, String file, String heading) {
    return "["
        + text
        + "]("
        + file
        + "#"
        + heading.toLowerCase(Locale.ROOT).replace(' ', '-')
        + ")";
  }

  @Override
  public String toString() {
    return page.toString();
  }
}
