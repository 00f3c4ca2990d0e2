package io.ratiskv.cli.transfer;

import de.siegmar.fastcsv.reader.FieldModifier;

/**
 * Finds quotes that a spreadsheet would not have written. Other writers of TSV, such as {@code kv
 * scan}, do not quote, so their quotes are data. A spreadsheet quotes either all text, or the cells
 * that contain a quote, a tab or a line break; Excel also quotes those with a list separator.
 *
 * <p>Observes the cells of one file without changing them. Not thread-safe.
 */
final class QuoteCheck implements FieldModifier {
  private static final long NONE = Long.MAX_VALUE;

  private final char delimiter;
  private final Reason comma = new Reason(',');
  private final Reason semicolon = new Reason(';');

  // The first line with a quoted cell of each kind.
  private long quoted = NONE;
  private long needless = NONE;
  private long spansRows = NONE;

  private boolean hasQuotedKey;
  private boolean hasBareText;
  private boolean hasBareQuote;

  /** A character that explains quotes only if no unquoted cell contains it. */
  private static final class Reason {
    final char character;
    long firstUse = NONE;
    boolean isRefuted;

    Reason(char character) {
      this.character = character;
    }

    boolean isIn(String cell) {
      return cell.indexOf(character) >= 0;
    }

    long firstDoubt() {
      return isRefuted ? firstUse : NONE;
    }
  }

  QuoteCheck(char delimiter) {
    this.delimiter = delimiter;
  }

  @Override
  public String modify(long line, int column, boolean isQuoted, String cell) {
    if (isQuoted) {
      observeQuoted(line, cell);
      hasQuotedKey |= column == 0;
    } else {
      hasBareText = hasBareText || isText(cell);
      hasBareQuote |= cell.indexOf('"') >= 0;
      comma.isRefuted |= comma.isIn(cell);
      semicolon.isRefuted |= semicolon.isIn(cell);
    }
    return cell;
  }

  private static boolean isText(String cell) {
    return cell.codePoints().anyMatch(Character::isLetter)
        && !cell.equalsIgnoreCase("true")
        && !cell.equalsIgnoreCase("false");
  }

  private void observeQuoted(long line, String cell) {
    quoted = Math.min(quoted, line);
    boolean hasDelimiter = cell.indexOf(delimiter) >= 0;
    boolean hasLineBreak = cell.indexOf('\n') >= 0 || cell.indexOf('\r') >= 0;
    if (hasDelimiter && hasLineBreak) {
      // Two lone quotes, such as ditto marks, enclose the rows between them.
      spansRows = Math.min(spansRows, line);
    } else if (!hasDelimiter && !hasLineBreak && cell.indexOf('"') < 0) {
      Reason reason = comma.isIn(cell) ? comma : semicolon;
      if (reason.isIn(cell)) {
        reason.firstUse = Math.min(reason.firstUse, line);
      } else {
        needless = Math.min(needless, line);
      }
    }
  }

  /** Throws a {@link BadFileException} if the quotes may be data. Call it after the last row. */
  void finish() {
    long line = hasBareQuote ? quoted : spansRows;
    if (hasBareText || !hasQuotedKey) {
      line =
          Math.min(Math.min(line, needless), Math.min(comma.firstDoubt(), semicolon.firstDoubt()));
    }
    if (line != NONE) {
      throw new BadFileException(
          line,
          "a spreadsheet would not have written these quotes. Use --no-quoting if they are data, as"
              + " in the output of 'kv scan', or --quoting if they enclose a cell");
    }
  }
}
