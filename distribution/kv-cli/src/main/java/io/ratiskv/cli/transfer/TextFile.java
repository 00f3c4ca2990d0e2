package io.ratiskv.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A text file that can be read several times. Malformed bytes are errors, never replaced. */
record TextFile(Path path, Charset charset) {
  private static final Charset UTF_32LE = Charset.forName("UTF-32LE");
  private static final int BUFFER = 1 << 16;

  /**
   * Detects the encoding and checks the whole file against it.
   *
   * @param given the encoding of a file without a byte order mark; null for UTF-8 or UTF-16
   * @throws BadFileException if the file is not text in that encoding
   */
  static TextFile of(Path path, @Nullable Charset given) throws IOException {
    TextFile file = new TextFile(path, detect(path, given));
    file.checkEncoding(UTF_8.equals(given));
    return file;
  }

  private static Charset detect(Path path, @Nullable Charset given) throws IOException {
    byte[] start;
    try (InputStream in = Files.newInputStream(path)) {
      start = in.readNBytes(BUFFER);
    }
    BinaryFormats.reject(start);
    // Check UTF-32LE before UTF-16LE: its byte order mark starts with the same two bytes.
    for (Charset charset : new Charset[] {UTF_8, UTF_32LE, UTF_16LE, UTF_16BE}) {
      byte[] mark = String.valueOf(JoinedText.BOM).getBytes(charset);
      if (Arrays.equals(mark, Arrays.copyOf(start, mark.length))) {
        return charset;
      }
    }
    if (given != null) {
      return given;
    }
    // In UTF-16, line breaks reveal the byte order, whatever the language of the text.
    int little = countLineBreaks(new String(start, UTF_16LE));
    int big = countLineBreaks(new String(start, UTF_16BE));
    if (little != big) {
      return little > big ? UTF_16LE : UTF_16BE;
    }
    if (start.length >= 2 && (start[0] == 0) != (start[1] == 0)) {
      return start[0] == 0 ? UTF_16BE : UTF_16LE;
    }
    return UTF_8;
  }

  private static int countLineBreaks(String text) {
    return (int) text.chars().filter(c -> c == '\n' || c == '\r').count();
  }

  /**
   * Decodes the whole file to validate it. Uses a decoder directly, because a {@link Reader}
   * decodes ahead and could not report the line of an error.
   */
  private void checkEncoding(boolean allowsNul) throws IOException {
    CharsetDecoder decoder = charset.newDecoder();
    ByteBuffer bytes = ByteBuffer.allocate(BUFFER);
    CharBuffer chars = CharBuffer.allocate(2 * BUFFER);
    long line = 1;
    char previous = 0;
    try (ReadableByteChannel in = Files.newByteChannel(path)) {
      for (boolean isEnd = false; !isEnd; bytes.compact()) {
        isEnd = in.read(bytes) < 0;
        CoderResult result = decoder.decode(bytes.flip(), chars.clear(), isEnd);
        for (chars.flip(); chars.hasRemaining(); ) {
          char next = chars.get();
          line += next == '\r' || (next == '\n' && previous != '\r') ? 1 : 0;
          previous = next;
          if (next == 0 && !allowsNul) {
            throw new BadFileException(
                line,
                "the text has a NUL character, so it may not be "
                    + charset
                    + ". Name its encoding, such as --encoding UTF-16LE; --encoding UTF-8 keeps"
                    + " NUL characters");
          }
        }
        if (result.isError()) {
          throw new BadFileException(
              line,
              "the text is not valid "
                  + charset
                  + ". Save the file as UTF-8, or name its encoding: --encoding windows-1252");
        }
      }
    }
  }

  /** Opens the text without its byte order marks; see {@link JoinedText}. */
  Reader open(@Nullable Character delimiter) throws IOException {
    return new JoinedText(Files.newBufferedReader(path, charset), delimiter);
  }

  /** Returns the first characters, at most a few thousand. */
  String start() throws IOException {
    try (Reader reader = open(null)) {
      CharBuffer start = CharBuffer.allocate(4_096);
      int unused = reader.read(start);
      return start.flip().toString();
    }
  }
}
