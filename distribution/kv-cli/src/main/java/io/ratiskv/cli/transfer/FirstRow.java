package io.ratiskv.cli.transfer;

import java.util.regex.Pattern;

/**
 * Compares the first row of a CSV file with the later ones. A header or a title differs from them,
 * whatever its words are. Not thread-safe.
 */
final class FirstRow {
  private static final Pattern NUMBER = Pattern.compile("\\s*[-+]?[0-9][0-9.,]*\\s*");
  private static final Pattern DATE = Pattern.compile("[0-9]{1,4}([-./])[0-9]{1,2}\\1[0-9]{2}");
  private static final Pattern CAPITALIZED = Pattern.compile("\\p{Lu}\\p{Ll}[\\p{L} _-]{0,40}");

  /** The number of later rows that must agree before a difference in the first one counts. */
  private static final int ENOUGH_ROWS = 3;

  private final String key;
  private final String value;
  private long laterRows;
  private boolean isLikeSecond;
  private boolean hasLaterValues;

  // Each of these holds for all rows so far.
  private boolean isAboveNumericKeys;
  private boolean isAboveNumericValues;
  private boolean isAloneCapitalized;
  private boolean isSetApart;

  /** Creates a comparison for the cells of the first row, without their padding. */
  FirstRow(String key, String value) {
    this.key = key;
    this.value = value;
    isAboveNumericKeys = isWord(key);
    isAboveNumericValues = isWord(value);
    isAloneCapitalized = CAPITALIZED.matcher(key).matches() && CAPITALIZED.matcher(value).matches();
  }

  private static boolean isWord(String cell) {
    return !cell.isEmpty() && cell.chars().noneMatch(Character::isDigit);
  }

  /** Adds the next row that is not blank. */
  void compare(String laterKey, String laterValue, boolean followsBlankRow) {
    if (++laterRows == 1) {
      isLikeSecond = sharesSeparator(laterKey);
      // A blank row alone means nothing, because data is often grouped.
      isSetApart =
          followsBlankRow
              && ((isProse(key) && !isProse(laterKey))
                  || (DATE.matcher(value).find() && !DATE.matcher(laterValue).find()));
    } else {
      isSetApart &= !followsBlankRow;
    }
    hasLaterValues |= !laterValue.isEmpty();
    isAboveNumericKeys = isAboveNumericKeys && NUMBER.matcher(laterKey).matches();
    isAboveNumericValues = isAboveNumericValues && NUMBER.matcher(laterValue).matches();
    isAloneCapitalized = isAloneCapitalized && !startsWithCapital(laterKey);
  }

  private static boolean isProse(String cell) {
    return startsWithCapital(cell) || cell.contains(" ");
  }

  private static boolean startsWithCapital(String cell) {
    return !cell.isEmpty() && Character.isUpperCase(cell.codePointAt(0));
  }

  /** Column names contain underscores and hyphens too, but titles rarely do. */
  private boolean sharesSeparator(String laterKey) {
    String separators = value.isEmpty() ? "/:._-" : "/:.";
    return !key.contains(" ")
        && separators.chars().anyMatch(each -> isInside(each, key) && isInside(each, laterKey));
  }

  private static boolean isInside(int separator, String key) {
    int index = key.indexOf(separator);
    return index >= 0 && index < key.length() - 1;
  }

  /**
   * Returns whether the first key is structured like the second, as {@code app/mode} is like {@code
   * app/port}. Such a row is data, however its value looks.
   */
  boolean isLikeSecond() {
    return isLikeSecond;
  }

  /** Returns whether the first row differs from the later ones as a header or a title would. */
  boolean differs() {
    return (value.isEmpty() && hasLaterValues)
        || (isAloneCapitalized && laterRows > 0)
        || (laterRows >= ENOUGH_ROWS && (isAboveNumericKeys || isAboveNumericValues || isSetApart));
  }
}
