package io.ratiskv.cli.transfer;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.util.function.Function;

/**
 * Decodes a stream, and names the line of malformed bytes, which the JDK's readers cannot do. Not
 * thread-safe.
 */
final class CheckedText extends Reader {
  /** The advice for a file whose NUL characters may have made it look like UTF-16. */
  static final String NUL_ADVICE = "If it is UTF-8 with NUL characters, use --encoding UTF-8";

  private static final int BUFFER = 1 << 16;

  private final InputStream in;
  private final CharsetDecoder decoder;
  private final boolean allowsNul;
  private final Function<BadFileException, RuntimeException> rejection;
  private final ByteBuffer bytes = ByteBuffer.allocate(BUFFER);
  private final CharBuffer chars = CharBuffer.allocate(2 * BUFFER).flip();
  private long line = 1;
  private char previous;
  private boolean isEnd;

  /**
   * Wraps a stream.
   *
   * @param rejection returns the exception that a read throws for invalid text
   */
  CheckedText(
      InputStream in,
      Charset charset,
      boolean allowsNul,
      Function<BadFileException, RuntimeException> rejection) {
    this.in = in;
    this.decoder = charset.newDecoder();
    this.allowsNul = allowsNul;
    this.rejection = rejection;
  }

  @Override
  public int read(char[] into, int offset, int length) throws IOException {
    while (!chars.hasRemaining()) {
      if (isEnd) {
        return -1;
      }
      decode();
    }
    int count = Math.min(length, chars.remaining());
    chars.get(into, offset, count);
    return count;
  }

  private void decode() throws IOException {
    bytes.put(in.readNBytes(bytes.remaining()));
    isEnd = bytes.hasRemaining();
    CoderResult result = decoder.decode(bytes.flip(), chars.clear(), isEnd);
    bytes.compact();
    for (chars.flip(); chars.hasRemaining(); ) {
      char next = chars.get();
      line += next == '\r' || (next == '\n' && previous != '\r') ? 1 : 0;
      previous = next;
      if (next == 0 && !allowsNul) {
        throw invalid(
            "the text has a NUL character, so it may not be "
                + decoder.charset()
                + ". Name its encoding, such as --encoding UTF-16LE; --encoding UTF-8 keeps"
                + " NUL characters");
      }
    }
    if (result.isError()) {
      throw invalid(
          "the text is not valid "
              + decoder.charset()
              + ". Save the file as UTF-8, or name its encoding: --encoding windows-1252"
              + (decoder.charset().name().startsWith("UTF-16") ? ". " + NUL_ADVICE : ""));
    }
    chars.rewind();
  }

  private RuntimeException invalid(String cause) {
    return rejection.apply(new BadFileException(line, cause));
  }

  /** Leaves the stream open. */
  @Override
  public void close() {}
}
