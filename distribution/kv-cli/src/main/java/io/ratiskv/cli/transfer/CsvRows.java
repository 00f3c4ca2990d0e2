package io.ratiskv.cli.transfer;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.CsvRecordHandler;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.TypedText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads two columns of CSV or TSV, as spreadsheets save them. Cells are imported exactly as they
 * are. Where a file is ambiguous, it is rejected rather than guessed at.
 *
 * @param hasHeader whether the first row is a header; null: only if it is {@code key,value}
 */
record CsvRows(TextFile file, char delimiter, @Nullable Boolean hasHeader) {
  private static final List<Character> DELIMITERS = List.of('\t', ';', ',');
  private static final int SAMPLE_ROWS = 1_000;

  /** The largest value, even if every character is a doubled quote. */
  private static final int MAX_ROW_CHARS = 3 * Limits.MAX_VALUE_BYTES;

  /** Excel's way to name the delimiter in the first line. */
  private static final Pattern DECLARATION = Pattern.compile("(?i)sep=(.)\\R");

  private static final Pattern DECIMAL_COMMA = Pattern.compile("[-+]?[0-9][0-9.]*,[0-9]+");

  /** Returns the delimiter that splits the most leading rows into two columns. */
  static char detectDelimiter(TextFile file) throws IOException {
    String start = file.start();
    Matcher declared = DECLARATION.matcher(start);
    if (declared.lookingAt()) {
      return declared.group(1).charAt(0);
    }
    List<Integer> fits = new ArrayList<>();
    for (char delimiter : DELIMITERS) {
      fits.add(new CsvRows(file, delimiter, null).countLeading(CsvRows::hasTwoColumns));
    }
    int best = fits.stream().reduce(0, Math::max);
    if (best == 0) {
      // The first row is wrong. Report it for the delimiter that it seems to have.
      String row = start.strip().lines().findFirst().orElse("");
      return DELIMITERS.stream().filter(each -> row.indexOf(each) >= 0).findFirst().orElse(',');
    }
    char delimiter = DELIMITERS.get(fits.indexOf(best));
    if (delimiter == ';'
        && fits.get(DELIMITERS.indexOf(',')) == best
        && new CsvRows(file, ';', null).countLeading(CsvRows::hasDecimalComma) < best) {
      throw new BadFileException(
          1, "both ';' and ',' split the rows into two columns. Choose one with --delimiter");
    }
    return delimiter;
  }

  private static boolean hasTwoColumns(List<String> cells) {
    return cells.size() >= 2 && cells.stream().skip(2).allMatch(String::isBlank);
  }

  private static boolean hasDecimalComma(List<String> cells) {
    return hasTwoColumns(cells) && DECIMAL_COMMA.matcher(cells.get(1)).matches();
  }

  private int countLeading(Predicate<List<String>> condition) throws IOException {
    try (CsvReader<CsvRecord> reader = open()) {
      int count = 0;
      try {
        for (CsvRecord row : reader) {
          if (!isBlank(row) && (!condition.test(row.getFields()) || ++count == SAMPLE_ROWS)) {
            break;
          }
        }
      } catch (CsvParseException e) {
        // With the wrong delimiter, quotes are in the wrong places.
      }
      return count;
    }
  }

  /** Passes each row to the consumer, in the order of the file. */
  void read(Consumer<Row> rows) throws IOException {
    boolean hasDeclaration = DECLARATION.matcher(file.start()).lookingAt();
    long nextLine = 1;
    boolean isFirst = true;
    int keyColumn = 0;
    try (CsvReader<CsvRecord> reader = open()) {
      for (CsvRecord row : reader) {
        long line = row.getStartingLineNumber();
        nextLine = line + lineCount(row);
        if (isBlank(row) || (hasDeclaration && line == 1)) {
          continue;
        }
        List<String> cells = twoColumns(row);
        if (isHeader(line, cells, isFirst)) {
          keyColumn = name(cells.get(1)).equals("key") ? 1 : 0;
        } else {
          rows.accept(row(line, cells.get(keyColumn), cells.get(1 - keyColumn)));
        }
        isFirst = false;
      }
    } catch (CsvParseException e) {
      throw new BadFileException(
          nextLine,
          "a quote is misplaced or not closed, or the row is larger than the largest value (1 MiB)."
              + " Inside a quoted cell, a quote must be doubled");
    }
  }

  private static Row row(long line, String key, String value) {
    boolean hasSpace = key.startsWith(" ") || key.endsWith(" ") || value.startsWith(" ");
    Row.Warning warning = hasSpace ? Row.Warning.SURROUNDING_SPACE : Row.Warning.NONE;
    return new Row(line, Row.utf8(line, key), Row.utf8(line, value), 0, warning);
  }

  private static long lineCount(CsvRecord row) {
    long lines = 1;
    for (String cell : row.getFields()) {
      if (cell.indexOf('\n') >= 0 || cell.indexOf('\r') >= 0) {
        lines += (cell + "end").lines().count() - 1;
      }
    }
    return lines;
  }

  private List<String> twoColumns(CsvRecord row) {
    if (!hasTwoColumns(row.getFields())) {
      String name = delimiter == '\t' ? "a tab" : "'" + delimiter + "'";
      throw new BadFileException(
          row.getStartingLineNumber(),
          "expected 2 columns (key and value) separated by %s, found %d%s"
              .formatted(
                  name,
                  row.getFieldCount(),
                  row.getFieldCount() > 2 ? ". Quote cells that contain " + name : ""));
    }
    return row.getFields();
  }

  private boolean isHeader(long line, List<String> cells, boolean isFirst) {
    if (hasHeader != null) {
      return hasHeader && isFirst;
    }
    String first = name(cells.get(0));
    String second = name(cells.get(1));
    boolean namesColumns =
        (first.equals("key") && second.equals("value"))
            || (first.equals("value") && second.equals("key"));
    if (namesColumns && !isFirst) {
      throw new BadFileException(
          line,
          "a header must be the first row. Remove it or the title above it, or use --no-header to"
              + " import it as a key");
    }
    return namesColumns;
  }

  private static String name(String cell) {
    return cell.length() > 16 ? cell : TypedText.strip(cell).toLowerCase(Locale.ROOT);
  }

  private static boolean isBlank(CsvRecord row) {
    return row.getFields().stream().allMatch(String::isBlank);
  }

  private CsvReader<CsvRecord> open() throws IOException {
    return CsvReader.builder()
        .fieldSeparator(delimiter)
        .skipEmptyLines(false)
        .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
        .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
        .allowUnclosedQuote(false)
        .maxBufferSize(MAX_ROW_CHARS)
        .build(
            CsvRecordHandler.builder()
                .maxFieldSize(MAX_ROW_CHARS)
                .maxRecordSize(MAX_ROW_CHARS)
                .build(),
            file.open());
  }
}
