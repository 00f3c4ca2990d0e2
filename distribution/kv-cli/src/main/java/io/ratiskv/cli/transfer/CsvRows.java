package io.ratiskv.cli.transfer;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.CsvRecordHandler;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import de.siegmar.fastcsv.reader.FieldModifier;
import de.siegmar.fastcsv.reader.FieldModifiers;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.TypedText;
import java.io.IOException;
import java.io.Reader;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;

/**
 * Reads two columns of CSV or TSV, as spreadsheets save them. Cells are imported exactly as they
 * are.
 *
 * @param hasHeader whether the first row is a header; null: only if it is {@code key,value}
 * @param hasQuoting whether quotes enclose cells, or else are data; null: they enclose cells, but
 *     must pass the {@link QuoteCheck} in formats that often have no quoting
 */
record CsvRows(
    ImportFile file, char delimiter, @Nullable Boolean hasHeader, @Nullable Boolean hasQuoting) {
  /** FastCSV always has a quote character. No cell of valid text starts with a low surrogate. */
  private static final char NO_QUOTE = Character.MIN_LOW_SURROGATE;

  private static final String QUOTES_AS_DATA = ". If quotes are data, use --no-quoting";
  private static final int SAMPLE_ROWS = 1_000;

  /** Large enough for the largest value, even if every character is an escaped quote. */
  private static final int MAX_ROW_CHARS = 3 * Limits.MAX_VALUE_BYTES;

  private static boolean hasTwoColumns(List<String> cells) {
    return cells.size() >= 2 && cells.stream().skip(2).allMatch(String::isBlank);
  }

  /** Counts the leading rows that have two columns and meet the condition, up to a thousand. */
  int countLeading(Predicate<List<String>> condition) throws IOException {
    try (CsvReader<CsvRecord> reader = open(FieldModifiers.NOP)) {
      int count = 0;
      try {
        for (CsvRecord row : reader) {
          boolean fits = hasTwoColumns(row.getFields()) && condition.test(row.getFields());
          if (!isBlank(row) && (!fits || ++count == SAMPLE_ROWS)) {
            break;
          }
        }
      } catch (CsvParseException e) {
        // A wrong delimiter can make quotes look misplaced; keep the count so far.
      }
      return count;
    }
  }

  /** Passes each row to the consumer, in the order of the file. */
  void read(Consumer<Row> rows, Warnings warnings) throws IOException {
    CsvHeader header = new CsvHeader(hasHeader, warnings);
    long nextLine = 1;
    boolean followsBlankRow = false;
    QuoteCheck quotes = new QuoteCheck(delimiter);
    boolean checksQuotes = hasQuoting == null && (delimiter == '\t' || delimiter == '=');
    FieldModifier marks = new MarkCheck(header);
    try (CsvReader<CsvRecord> reader = open(checksQuotes ? marks.andThen(quotes) : marks)) {
      for (CsvRecord row : reader) {
        long line = row.getStartingLineNumber();
        nextLine = line + lineCount(row);
        boolean isBlank = isBlank(row);
        if (!isBlank && header.isData(line, twoColumns(row), followsBlankRow)) {
          String key = row.getField(header.keyColumn());
          String value = row.getField(1 - header.keyColumn());
          Row entry = new Row(line, Row.utf8(line, key), Row.utf8(line, value), 0);
          if (isPadded(key) || isPadded(value)) {
            warnings.count(
                entry,
                "had a space, a tab or an invisible character around the key or the value, which"
                    + " is kept");
          }
          rows.accept(entry);
        }
        followsBlankRow = isBlank;
      }
      quotes.finish();
      header.finish();
    } catch (CsvParseException e) {
      if (e.getCause() instanceof BadFileException mark) {
        throw mark;
      }
      throw new BadFileException(
          nextLine,
          isQuoting()
              ? "a quote is misplaced or not closed, or the row is larger than the largest value (1 MiB)."
                  + " Inside a quoted cell, a quote must be doubled"
                  + QUOTES_AS_DATA
              : "the row is larger than the largest value (1 MiB)");
    }
  }

  /**
   * Rejects a byte order mark at the start of a row or a key. It checks cells as they are parsed,
   * because a mark before a quote can make the rest of the row invalid.
   */
  private record MarkCheck(CsvHeader header) implements FieldModifier {
    @Override
    public String modify(long line, int column, boolean isQuoted, String cell) {
      boolean startsRow = column == 0 && !isQuoted;
      if (cell.startsWith("\uFEFF") && (startsRow || column == header.keyColumn())) {
        throw new BadFileException(line, ImportFile.LATER_MARK);
      }
      return cell;
    }
  }

  private static boolean isPadded(String cell) {
    return !cell.isEmpty()
        && (isPadding(cell.charAt(0)) || isPadding(cell.charAt(cell.length() - 1)));
  }

  /**
   * Returns whether the character is whitespace or invisible. Line breaks do not count: they
   * require quotes, so they are deliberate.
   */
  private static boolean isPadding(char c) {
    return c != '\n' && c != '\r' && TypedText.strip(String.valueOf(c)).isEmpty();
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

  private boolean isQuoting() {
    return !Boolean.FALSE.equals(hasQuoting);
  }

  private List<String> twoColumns(CsvRecord row) {
    if (!hasTwoColumns(row.getFields())) {
      throw new BadFileException(row.getStartingLineNumber(), describeColumns(row));
    }
    return row.getFields();
  }

  private String describeColumns(CsvRecord row) {
    String name = delimiter == '\t' ? "a tab" : "'" + delimiter + "'";
    String problem =
        "expected 2 columns (key and value) separated by %s, found %d"
            .formatted(name, row.getFieldCount());
    String first = row.getField(0);
    if (row.getFields().stream().anyMatch(cell -> cell.indexOf(delimiter) >= 0)) {
      return problem + QUOTES_AS_DATA;
    }
    if (row.getFieldCount() > 2) {
      return problem + ". Quote cells that contain " + name;
    }
    return problem
        + ". Remove the row if it is a title or a comment"
        + (first.contains("=") ? ". " + PropertiesSyntax.ADVICE : ", or set --delimiter");
  }

  private static boolean isBlank(CsvRecord row) {
    return row.getFields().stream().allMatch(String::isBlank);
  }

  private CsvReader<CsvRecord> open(FieldModifier observer) throws IOException {
    Matcher declaration = CsvDelimiter.DECLARATION.matcher(file.start());
    Reader text = file.open();
    // Skip the sep= line but not its line break, so that line numbers stay correct.
    var _ = text.skip(declaration.lookingAt() ? declaration.end() : 0);
    return CsvReader.builder()
        .fieldSeparator(delimiter)
        .quoteCharacter(isQuoting() ? '"' : NO_QUOTE)
        .skipEmptyLines(false)
        .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
        .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
        .allowUnclosedQuote(false)
        .maxBufferSize(MAX_ROW_CHARS)
        .build(
            CsvRecordHandler.builder()
                .fieldModifier(observer)
                .maxFieldSize(MAX_ROW_CHARS)
                .maxRecordSize(MAX_ROW_CHARS)
                .build(),
            text);
  }
}
