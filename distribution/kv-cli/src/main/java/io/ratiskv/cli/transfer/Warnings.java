package io.ratiskv.cli.transfer;

import io.ratiskv.cli.console.Count;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the warnings about an import file. Each distinct text is reported once, with the first
 * line it applies to. Texts must be constants, which bounds the memory. Not thread-safe.
 */
final class Warnings {
  /**
   * The occurrences of one warning.
   *
   * @param keys the number of affected keys; 0 if the warning is about the whole file
   */
  private record Finding(String place, long keys) {}

  private final boolean isForced;
  private final Map<String, Finding> findings = new LinkedHashMap<>();

  /**
   * Creates an empty collection.
   *
   * @param isForced whether a file that would lose data is imported anyway
   */
  Warnings(boolean isForced) {
    this.isForced = isForced;
  }

  /** Counts one key for a warning. The text is printed after a count such as "3 keys". */
  void count(Row row, String text) {
    findings.compute(
        text,
        (_, first) ->
            first == null
                ? new Finding("line " + row.line() + ", " + Row.describe(row.key()), 1)
                : new Finding(first.place, first.keys + 1));
  }

  /** Adds a warning about a line. */
  void note(long line, String text) {
    findings.putIfAbsent(text, new Finding("line " + line, 0));
  }

  /** Rejects the file with a {@link BadFileException}, or warns if the import is forced. */
  void rejectUnlessForced(long line, String cause, String remedy) {
    if (!isForced) {
      throw new BadFileException(line, withForce(cause, remedy));
    }
    note(line, cause);
  }

  /** Rejects the file because of one key, or counts that key if the import is forced. */
  void rejectUnlessForced(Row row, String cause, String remedy) {
    if (!isForced) {
      throw new BadFileException(row.line(), row.key(), withForce("a key " + cause, remedy));
    }
    count(row, cause);
  }

  private static String withForce(String cause, String remedy) {
    return cause + ". " + remedy + ", or import the file with --force";
  }

  List<String> sentences() {
    return findings.entrySet().stream()
        .map(each -> sentence(each.getValue(), each.getKey()))
        .toList();
  }

  private static String sentence(Finding finding, String text) {
    return finding.keys == 0
        ? finding.place + ": " + text
        : Count.of(finding.keys, "key") + " " + text + " (first at " + finding.place + ")";
  }
}
