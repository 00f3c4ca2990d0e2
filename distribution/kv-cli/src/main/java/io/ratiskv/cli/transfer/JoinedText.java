package io.ratiskv.cli.transfer;

import java.io.IOException;
import java.io.Reader;
import org.jspecify.annotations.Nullable;

/**
 * Drops a byte order mark at the start of any line, as left by concatenating files. Not
 * thread-safe.
 */
final class JoinedText extends Reader {
  private static final char BOM = '\uFEFF';

  private final Reader text;
  private final @Nullable Character delimiter;
  private boolean isLineStart = true;
  private boolean isQuoted;

  /** True at the start of a cell or after a quote. Elsewhere a quote is an ordinary character. */
  private boolean canOpenQuote = true;

  /**
   * Wraps a reader.
   *
   * @param delimiter the CSV delimiter, so that quoted cells stay unchanged; null for other text
   */
  JoinedText(Reader text, @Nullable Character delimiter) {
    this.text = text;
    this.delimiter = delimiter;
  }

  @Override
  public int read(char[] into, int offset, int length) throws IOException {
    int end = offset;
    while (end == offset && length > 0) {
      int count = text.read(into, offset, length);
      if (count < 0) {
        return -1;
      }
      for (int i = offset; i < offset + count; i++) {
        char next = into[i];
        if (next != BOM || !isLineStart) {
          into[end++] = next;
          boolean isQuote = delimiter != null && next == '"' && (isQuoted || canOpenQuote);
          isQuoted ^= isQuote;
          isLineStart = !isQuoted && (next == '\n' || next == '\r');
          canOpenQuote = isQuote || isLineStart || (delimiter != null && next == delimiter);
        }
      }
    }
    return end - offset;
  }

  @Override
  public void close() throws IOException {
    text.close();
  }
}
