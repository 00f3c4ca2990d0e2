package io.ratiskv.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.io.Writer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A text file that can be read several times. Malformed bytes are errors, never replaced. */
public record ImportFile(Path path, Charset charset) {
  private static final Charset UTF_32LE = Charset.forName("UTF-32LE");
  private static final int BUFFER = 1 << 16;

  /**
   * Detects the encoding and checks the whole file against it.
   *
   * @param given the encoding of a file without a byte order mark; null for UTF-8 or UTF-16
   * @throws BadFileException if the file is not text in that encoding
   */
  static ImportFile of(Path path, @Nullable Charset given) throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      PushbackInputStream whole = new PushbackInputStream(in, BUFFER);
      Charset charset = detect(whole, given);
      new CheckedText(whole, charset, UTF_8.equals(given), e -> e).transferTo(Writer.nullWriter());
      return new ImportFile(path, charset);
    }
  }

  /**
   * Opens text that is read only once, and so may come from a pipe. The reader checks the encoding
   * as it goes, and leaves the stream open.
   *
   * @param rejection returns the exception that this method or a read throws for invalid text
   */
  public static Reader openOnce(
      InputStream in, Function<BadFileException, RuntimeException> rejection) throws IOException {
    PushbackInputStream whole = new PushbackInputStream(in, BUFFER);
    try {
      return new JoinedText(new CheckedText(whole, detect(whole, null), false, rejection), null);
    } catch (BadFileException e) {
      throw rejection.apply(e);
    }
  }

  private static Charset detect(PushbackInputStream in, @Nullable Charset given)
      throws IOException {
    byte[] start = in.readNBytes(BUFFER);
    in.unread(start);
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

  /** Opens the text without its byte order marks; see {@link JoinedText}. */
  Reader open(@Nullable Character delimiter) throws IOException {
    return new JoinedText(Files.newBufferedReader(path, charset), delimiter);
  }

  /** Returns whether the file is read as UTF-16 although it has no byte order mark. */
  boolean isUnmarkedUtf16() throws IOException {
    try (Reader reader = Files.newBufferedReader(path, charset)) {
      return (charset.equals(UTF_16LE) || charset.equals(UTF_16BE))
          && reader.read() != JoinedText.BOM;
    }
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
