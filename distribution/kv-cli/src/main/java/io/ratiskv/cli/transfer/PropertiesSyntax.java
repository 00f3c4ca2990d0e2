package io.ratiskv.cli.transfer;

/** Keeps the escapes and comments of a .properties file from being imported as CSV data. */
final class PropertiesSyntax {
  static final String ADVICE =
      "A .properties file has its own escapes and comments, so convert it to CSV or JSON Lines";

  private PropertiesSyntax() {}

  /** Rejects a row that has another meaning in a .properties file, unless the import is forced. */
  static void check(Row row, Warnings warnings) {
    if (row.key()[0] == '#'
        || row.key()[0] == '!'
        || hasBackslash(row.key())
        || hasBackslash(row.value())) {
      warnings.rejectUnlessForced(
          row, "had a backslash or a comment sign in its row, which CSV keeps", ADVICE);
    }
  }

  private static boolean hasBackslash(byte[] text) {
    for (byte each : text) {
      if (each == '\\') {
        return true;
      }
    }
    return false;
  }
}
