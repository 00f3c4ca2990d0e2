package io.ratiskv.cli.transfer;

import io.ratiskv.cli.console.Count;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects what the user may not expect of a file. Each text is a constant and is reported once,
 * with its first line. For one thread.
 */
final class Warnings {
  /**
   * @param keys how many keys it concerns; 0 if it is about the file
   */
  private record Finding(long line, long keys) {}

  private final boolean isForced;
  private final Map<String, Finding> findings = new LinkedHashMap<>();

  /**
   * @param isForced whether a file that would lose data is imported anyway
   */
  Warnings(boolean isForced) {
    this.isForced = isForced;
  }

  /** Counts a key. The text continues "3 keys". */
  void count(long line, String text) {
    findings.merge(
        text, new Finding(line, 1), (first, next) -> new Finding(first.line, first.keys + 1));
  }

  /** Adds a sentence about a line. */
  void note(long line, String text) {
    findings.putIfAbsent(text, new Finding(line, 0));
  }

  /** Rejects the file with a {@link BadFileException}, or warns if the import is forced. */
  void rejectUnlessForced(long line, String cause, String remedy) {
    if (!isForced) {
      throw new BadFileException(line, cause + ". " + remedy + ", or import it with --force");
    }
    note(line, cause);
  }

  List<String> sentences() {
    return findings.entrySet().stream()
        .map(each -> sentence(each.getValue(), each.getKey()))
        .toList();
  }

  private static String sentence(Finding finding, String text) {
    return finding.keys == 0
        ? "line " + finding.line + ": " + text
        : Count.of(finding.keys, "key") + " " + text + " (first at line " + finding.line + ")";
  }
}
