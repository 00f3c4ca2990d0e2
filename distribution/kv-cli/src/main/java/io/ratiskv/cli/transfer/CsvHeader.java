package io.ratiskv.cli.transfer;

import io.ratiskv.protocol.TypedText;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects the header of one CSV file, and warns about data rows that look like a header or a title.
 * Not thread-safe.
 */
final class CsvHeader {
  private static final int MAX_NAME_CHARS = 40;
  private static final Pattern VALUE_NAME =
      Pattern.compile("(.*[ _-])?(values?|val|werte?|valeurs?|valor|valore|waarde|значение|值)");
  private static final Pattern KEY_NAME =
      Pattern.compile(
          "(.*[ _-])?(keys?|names?|id|setting|property|parameter|variable|option|field"
              + "|schlüssel|clé|nom|clave|nombre|ключ|键)");
  private static final Pattern OTHER_NAME =
      Pattern.compile("(.*[ _-])?(data|text|content|description)");
  private static final Pattern NUMBER = Pattern.compile("\\s*[-+]?[0-9][0-9.,]*\\s*");

  /** The minimum number of rows for warning that the first row differs from all others. */
  private static final int ENOUGH_ROWS = 4;

  private final @Nullable Boolean isDeclared;
  private final Warnings warnings;
  private List<String> header = List.of();
  private int keyColumn;
  private long rows;
  private long firstLine;
  private boolean isWordAboveNumbers;
  private boolean isSetApart;

  /**
   * Creates a detector for one file.
   *
   * @param isDeclared whether the first row is a header; null: only if it is {@code key,value}
   */
  CsvHeader(@Nullable Boolean isDeclared, Warnings warnings) {
    this.isDeclared = isDeclared;
    this.warnings = warnings;
  }

  int keyColumn() {
    return keyColumn;
  }

  /** Classifies the next non-blank row, and returns whether it is data and not the header. */
  boolean isData(long line, List<String> cells, boolean followsBlankRow) {
    if (Boolean.FALSE.equals(isDeclared)) {
      return true;
    }
    List<String> names = List.of(name(cells.get(0)), name(cells.get(1)));
    boolean isKeyAndValue = names.contains("key") && names.contains("value");
    if (++rows == 1 && (isKeyAndValue || isDeclared != null)) {
      header = names;
      boolean isValueFirst = isValueName(names.get(0)) && !isValueName(names.get(1));
      keyColumn = (isValueFirst && isKeyName(names.get(1))) || names.get(1).equals("key") ? 1 : 0;
      if (isValueFirst && keyColumn == 0) {
        warnings.note(
            line,
            "the keys are taken from the first column, although the header calls it a value. Name"
                + " the second column 'key' if it has the keys");
      }
      return false;
    }
    if (isKeyAndValue && isDeclared == null) {
      throw new BadFileException(
          line,
          "a header must be the first row. Remove it or the title above it, or use --no-header to"
              + " import it as a key");
    }
    if (rows == 1) {
      checkFirst(line, names);
    } else {
      checkLater(line, names, followsBlankRow);
    }
    return true;
  }

  private void checkFirst(long line, List<String> names) {
    firstLine = line;
    isWordAboveNumbers = names.get(1).chars().noneMatch(Character::isDigit);
    if (names.contains("")
        || names.stream().anyMatch(CsvHeader::isValueName)
        || names.stream().allMatch(CsvHeader::isName)) {
      warnOfFirst();
    }
  }

  private void checkLater(long line, List<String> names, boolean followsBlankRow) {
    isWordAboveNumbers = isWordAboveNumbers && NUMBER.matcher(names.get(1)).matches();
    isSetApart = rows == 2 ? followsBlankRow : isSetApart && !followsBlankRow;
    boolean isSecondTitle = rows == 2 && header.contains("") && names.contains("");
    if (names.equals(header)
        || isSecondTitle
        || names.get(0).equals("sep=")
        || (names.stream().allMatch(CsvHeader::isName)
            && names.stream().anyMatch(CsvHeader::isValueName))) {
      warnings.note(
          line,
          "the row looks like a header or a title, but is imported as a key. Remove it if it is"
              + " one: --header skips only the first row");
    }
  }

  /** Reports warnings that depend on the whole file. Call it after the last row. */
  void finish() {
    if (header.isEmpty() && rows >= ENOUGH_ROWS && (isWordAboveNumbers || isSetApart)) {
      warnOfFirst();
    }
  }

  private void warnOfFirst() {
    warnings.note(
        firstLine,
        "the row looks like a header or a title, but is imported as a key, and the keys are taken"
            + " from the first column. Use --header if it is one, and --no-header if not");
  }

  private static boolean isValueName(String name) {
    return name.length() <= MAX_NAME_CHARS && VALUE_NAME.matcher(name).matches();
  }

  private static boolean isKeyName(String name) {
    return name.length() <= MAX_NAME_CHARS && KEY_NAME.matcher(name).matches();
  }

  private static boolean isName(String name) {
    return isValueName(name)
        || isKeyName(name)
        || (name.length() <= MAX_NAME_CHARS && OTHER_NAME.matcher(name).matches());
  }

  private static String name(String cell) {
    return cell.length() > MAX_NAME_CHARS ? cell : TypedText.strip(cell).toLowerCase(Locale.ROOT);
  }
}
