package io.ratiskv.cli.transfer;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Detects the delimiter of a CSV file. An ambiguous file is rejected rather than guessed at. */
final class CsvDelimiter {
  /**
   * Matches Excel's {@code sep=} line, which declares the delimiter. Spreadsheets may pad or quote
   * it.
   */
  static final Pattern DECLARATION =
      Pattern.compile("(?i)[ \\t]*\"?sep *= *([^\"\\r\\n])\"?[ \\t,;|]*(?=[\\r\\n]|\\z)");

  private static final List<Character> DELIMITERS = List.of('\t', ';', ',');
  private static final Pattern DECIMAL_COMMA = Pattern.compile("[-+]?[0-9][0-9.]*,[0-9]+");

  private final ImportFile file;
  private final @Nullable Boolean hasQuoting;
  private final boolean isNamedTsv;

  /**
   * Creates a detector for one file.
   *
   * @param hasQuoting whether quotes enclose cells; null if that is not known
   * @param isNamedTsv whether the file's name decides a tie in favor of the tab
   */
  CsvDelimiter(ImportFile file, @Nullable Boolean hasQuoting, boolean isNamedTsv) {
    this.file = file;
    this.hasQuoting = hasQuoting;
    this.isNamedTsv = isNamedTsv;
  }

  /** Returns the delimiter that splits the most leading rows into two columns. */
  char detect() throws IOException {
    String start = file.start();
    Matcher declared = DECLARATION.matcher(start);
    if (declared.lookingAt()) {
      return declared.group(1).charAt(0);
    }
    List<Integer> fits = new ArrayList<>();
    for (char delimiter : DELIMITERS) {
      fits.add(count(delimiter, cells -> true));
    }
    int best = fits.stream().reduce(0, Math::max);
    if (best == 0) {
      // The first row is invalid. Pick its likely delimiter, so that the error message is useful.
      String row = start.strip().lines().findFirst().orElse("");
      return DELIMITERS.stream().filter(each -> row.indexOf(each) >= 0).findFirst().orElse(',');
    }
    char delimiter = DELIMITERS.get(fits.indexOf(best));
    if (delimiter == '\t') {
      for (int i = 1; i < DELIMITERS.size(); i++) {
        checkTabs(best, DELIMITERS.get(i).toString(), fits.get(i) == best);
      }
    } else if (delimiter == ';'
        && fits.get(DELIMITERS.indexOf(',')) == best
        && count(';', cells -> DECIMAL_COMMA.matcher(cells.get(1)).matches()) < best) {
      throw new BadFileException(
          1, "both ';' and ',' split the rows into two columns. Choose one with --delimiter");
    }
    return delimiter;
  }

  /** Checks whether the tabs in these rows are only whitespace around another delimiter. */
  private void checkTabs(int rows, String other, boolean otherFits) throws IOException {
    if (count('\t', cells -> isStrayTab(cells, other)) == rows) {
      throw new BadFileException(
          1,
          "the delimiter seems to be '%s', but the rows also have a stray tab. Remove the tabs, or choose with --delimiter"
              .formatted(other));
    }
    if (otherFits && !isNamedTsv && count('\t', cells -> cells.get(0).contains(other)) == rows) {
      throw new BadFileException(
          1,
          "both a tab and '%s' split the rows into two columns. Choose one with --delimiter"
              .formatted(other));
    }
  }

  /** Returns whether the tab is next to the other delimiter, or at an end of a row that has it. */
  private static boolean isStrayTab(List<String> cells, String other) {
    String before = cells.get(0).strip();
    String after = cells.get(1).strip();
    return (before.isEmpty() || after.isEmpty())
        ? before.contains(other) || after.contains(other)
        : before.endsWith(other) || after.startsWith(other);
  }

  private int count(char delimiter, Predicate<List<String>> condition) throws IOException {
    int rows = new CsvRows(file, delimiter, null, hasQuoting).countLeading(condition);
    // Quotes that are data must not make a TSV file look like CSV.
    return delimiter == '\t' && hasQuoting == null
        ? Math.max(rows, new CsvRows(file, delimiter, null, false).countLeading(condition))
        : rows;
  }
}
