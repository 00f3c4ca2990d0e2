package io.ratiskv.cli.transfer;

import io.ratiskv.protocol.TypedText;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects the header of one CSV file, and throws a {@link BadFileException} if a data row may be a
 * header or a title. Not thread-safe.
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

  /** The number of leading rows in which a header may still follow a title. */
  private static final int TOP_ROWS = 3;

  private final @Nullable Boolean isDeclared;
  private final Warnings warnings;
  private List<String> header = List.of();
  private int keyColumn;
  private long rows;
  private long firstLine;
  private @Nullable FirstRow first;

  /** The cell of the first row that may be the name of the values' column; empty if none. */
  private String valueName = "";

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
        warnings.rejectUnlessForced(
            line,
            "the keys are taken from the first column, although the header calls it a value",
            "Name the second column 'key' if it has the keys");
      }
      return false;
    }
    if (isKeyAndValue && isDeclared == null) {
      throw new BadFileException(
          line,
          "a header must be the first row. Remove it or the title above it, or use --no-header to"
              + " import it as a key");
    }
    String key = TypedText.strip(cells.get(0));
    String value = TypedText.strip(cells.get(1));
    if (rows == 1) {
      first = new FirstRow(key, value);
      checkFirst(line, names);
      return true;
    }
    if (first != null) {
      first.compare(key, value, followsBlankRow);
    }
    checkLater(line, names);
    return true;
  }

  private void checkFirst(long line, List<String> names) {
    firstLine = line;
    if (isValueName(names.get(1))) {
      valueName = names.get(1);
    } else if (isValueName(names.get(0)) && names.get(1).chars().noneMatch(Character::isDigit)) {
      valueName = names.get(0);
    }
    if (names.stream().allMatch(CsvHeader::isName)) {
      throw doubtfulFirstRow();
    }
  }

  private void checkLater(long line, List<String> names) {
    if (rows == 2 && valueName.contains(" ") && isValueName(names.get(1))) {
      valueName = ""; // Phrases such as "first value" and "second value" are data.
    }
    boolean isSecondTitle = rows == 2 && header.contains("") && names.contains("");
    if (names.equals(header)
        || isSecondTitle
        || names.get(0).equals("sep=")
        || isLaterHeader(names)) {
      warnings.rejectUnlessForced(
          line,
          "the row looks like a header or a title, but would be a key",
          "--header skips only the first row, so remove this one");
    }
  }

  /** Far from the top of the file, only single words count, because phrases are common as data. */
  private boolean isLaterHeader(List<String> names) {
    return names.stream().allMatch(CsvHeader::isName)
        && isValueName(names.get(0)) != isValueName(names.get(1))
        && (rows <= TOP_ROWS || String.join("", names).chars().allMatch(Character::isLetter));
  }

  /** Applies the checks that depend on the whole file. Call it after the last row. */
  void finish() {
    if (first != null && !first.isLikeSecond() && (!valueName.isEmpty() || first.differs())) {
      throw doubtfulFirstRow();
    }
  }

  private BadFileException doubtfulFirstRow() {
    return new BadFileException(
        firstLine,
        "the row looks like a header or a title. Use --header to skip it, or --no-header to import"
            + " it as a key");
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
