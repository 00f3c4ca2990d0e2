package io.ratiskv.cli.diagnose;

import io.ratiskv.cli.console.Shell;
import java.util.ArrayList;
import java.util.List;

/** A table for a terminal, whose columns are as wide as their cells. */
final class Listing {
  /** A longer cell shifts the rest of its own row, instead of widening every row. */
  private static final int MAX_WIDTH = 48;

  private final String alignments;
  private final List<String[]> rows = new ArrayList<>();

  /**
   * Creates a table without rows.
   *
   * @param alignments {@code l} or {@code r} for each column
   */
  Listing(String alignments, String... headings) {
    this.alignments = alignments;
    rows.add(headings);
  }

  void add(String... cells) {
    rows.add(cells);
  }

  /** Prints the rows, and how many of {@code total} are missing. */
  void print(Shell shell, long total) {
    print(shell);
    long omitted = total - (rows.size() - 1);
    if (omitted > 0) {
      shell.out().println(Formats.number(omitted) + " more not shown; see --limit");
    }
  }

  void print(Shell shell) {
    int[] widths = new int[alignments.length()];
    for (String[] row : rows) {
      for (int i = 0; i < widths.length; i++) {
        widths[i] = Math.max(widths[i], Math.min(MAX_WIDTH, row[i].length()));
      }
    }
    for (String[] row : rows) {
      StringBuilder line = new StringBuilder();
      for (int i = 0; i < widths.length; i++) {
        String padding = " ".repeat(Math.max(0, widths[i] - row[i].length()));
        line.append(i == 0 ? "" : "  ");
        if (alignments.charAt(i) == 'r') {
          line.append(padding).append(row[i]);
        } else {
          line.append(row[i]).append(i == widths.length - 1 ? "" : padding);
        }
      }
      shell.out().println(line);
    }
  }
}
