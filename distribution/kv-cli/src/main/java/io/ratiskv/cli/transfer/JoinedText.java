package io.ratiskv.cli.transfer;

import java.io.IOException;
import java.io.Reader;

/**
 * Drops the byte order mark at the start of every line, where it remains when files are joined. For
 * one thread.
 */
final class JoinedText extends Reader {
  static final char BOM = '\uFEFF';

  private final Reader text;
  private final boolean isCsv;
  private boolean isLineStart = true;
  private boolean isQuoted;

  /**
   * @param isCsv whether a line break between quotes belongs to a cell, which is not changed
   */
  JoinedText(Reader text, boolean isCsv) {
    this.text = text;
    this.isCsv = isCsv;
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
          isQuoted ^= isCsv && next == '"';
          isLineStart = !isQuoted && (next == '\n' || next == '\r');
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
