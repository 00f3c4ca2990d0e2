package io.ratiskv.cli.console;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.util.HexFormat;

/**
 * A stream to a terminal that shows control characters instead of letting them act. Each byte of a
 * C0 control other than newline and tab, of DEL and of a C1 control becomes {@code \xNN}. So does a
 * byte from 0x80 to 0x9f outside a UTF-8 character, which is a C1 control to an 8-bit terminal.
 *
 * <p>Each write is judged alone, so a character that is split across writes may be escaped in part.
 * Thread-safe.
 */
public final class TerminalStream extends PrintStream {
  private final PrintStream terminal;

  private TerminalStream(PrintStream terminal) {
    super(terminal, false, Charset.defaultCharset());
    this.terminal = terminal;
  }

  /** Returns a stream that escapes what is written to a terminal. */
  public static PrintStream of(OutputStream terminal) {
    if (terminal instanceof TerminalStream already) {
      return already;
    }
    return new TerminalStream(
        terminal instanceof PrintStream print
            ? print
            : new PrintStream(terminal, false, Charset.defaultCharset()));
  }

  /** Returns whether the launcher found that this process's standard error is a terminal. */
  public static boolean isStandardError() {
    return Boolean.getBoolean("kv.terminal.err");
  }

  /** Returns a stream without its escaping, for this program's own colors and cursor movements. */
  public static PrintStream unescaped(PrintStream stream) {
    return stream instanceof TerminalStream escaping ? escaping.terminal : stream;
  }

  @Override
  public void write(int oneByte) {
    write(new byte[] {(byte) oneByte}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    ByteArrayOutputStream shown = new ByteArrayOutputStream(length);
    int end = offset + length;
    for (int start = offset; start < end; ) {
      int size = characterSize(bytes, start, end);
      boolean endsLine =
          Windows.IS_CURRENT && bytes[start] == '\r' && start + 1 < end && bytes[start + 1] == '\n';
      if (isControl(bytes, start, size) && !endsLine) {
        String hex = HexFormat.of().withPrefix("\\x").formatHex(bytes, start, start + size);
        hex.chars().forEach(shown::write);
      } else {
        shown.write(bytes, start, size);
      }
      start += size;
    }
    terminal.write(shown.toByteArray(), 0, shown.size());
  }

  private static boolean isControl(byte[] bytes, int start, int size) {
    int first = bytes[start] & 0xff;
    // U+0080 to U+00BF are encoded as 0xc2 and the code point.
    return size == 1
        ? Character.isISOControl(first) && first != '\n' && first != '\t'
        : first == 0xc2 && Character.isISOControl(bytes[start + 1] & 0xff);
  }

  /** Returns the length of the UTF-8 character at {@code start}, or 1 if there is none. */
  private static int characterSize(byte[] bytes, int start, int end) {
    int first = bytes[start] & 0xff;
    int size = first < 0xc2 || first > 0xf4 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (size == 1 || start + size > end) {
      return 1;
    }
    int codePoint = first & (0x7f >> size);
    for (int i = start + 1; i < start + size; i++) {
      if ((bytes[i] & 0xc0) != 0x80) {
        return 1;
      }
      codePoint = codePoint << 6 | (bytes[i] & 0x3f);
    }
    // A lenient terminal would decode an overlong form of a control character.
    boolean isOverlong = codePoint < (size == 2 ? 0x80 : size == 3 ? 0x800 : 0x10000);
    boolean isSurrogate = size == 3 && Character.isSurrogate((char) codePoint);
    return isOverlong || isSurrogate || !Character.isValidCodePoint(codePoint) ? 1 : size;
  }
}
