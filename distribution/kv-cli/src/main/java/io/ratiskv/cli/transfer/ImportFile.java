package io.ratiskv.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;
import org.jspecify.annotations.Nullable;

/**
 * A text file that can be read several times. Malformed bytes are errors, never replaced.
 *
 * @param charset the encoding of the file's byte order mark, or else the given one, or else UTF-8
 */
public record ImportFile(Path path, Charset charset) {
  /** The cause and the remedy for a byte order mark where an entry should start. */
  static final String LATER_MARK =
      "there is a byte order mark (U+FEFF), which usually comes from concatenating files. Remove"
          + " it, or save the files as UTF-8 without a mark before you concatenate them";

  private static final String NOT_TEXT =
      "If it is not text, decompress it, save a workbook as CSV, or convert a backup with"
          + " 'kv export --backup'";

  /**
   * Checks that a whole file is text.
   *
   * @param given the encoding of a file without a byte order mark, or null. Only UTF-8 permits NUL
   *     characters, because they usually come from a wrong encoding
   * @throws CharConversionException if it is not; the message is to follow the file's name
   */
  static ImportFile of(Path path, @Nullable Charset given) throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      BOMInputStream bytes = withoutMark(in);
      Charset charset = charset(bytes, given == null ? UTF_8 : given);
      check(bytes, charset, UTF_8.equals(given));
      return new ImportFile(path, charset);
    }
  }

  private static void check(InputStream bytes, Charset charset, boolean allowsNul)
      throws IOException {
    Reader text = new InputStreamReader(bytes, charset.newDecoder());
    char[] part = new char[8_192];
    try {
      for (int count = text.read(part); count >= 0; count = text.read(part)) {
        if (!allowsNul && new String(part, 0, count).indexOf('\0') >= 0) {
          throw new CharConversionException(
              ("has a NUL character, so it may not be %s. Name its encoding, such as --encoding"
                      + " UTF-16LE; --encoding UTF-8 keeps NUL characters. %s")
                  .formatted(charset, NOT_TEXT));
        }
      }
    } catch (CharacterCodingException e) {
      throw new CharConversionException(
          ("is not valid %s. Save it as UTF-8 or, if it has no byte order mark, name its encoding,"
                  + " such as --encoding windows-1252 or --encoding UTF-16LE. %s")
              .formatted(charset, NOT_TEXT));
    }
  }

  /**
   * Opens text that is read only once, and so may come from a pipe. It must have a byte order mark
   * or be UTF-8. A read throws a {@link CharacterCodingException} for malformed bytes.
   */
  public static Reader openOnce(InputStream in) throws IOException {
    return decode(in, UTF_8);
  }

  private static Reader decode(InputStream in, Charset unmarked) throws IOException {
    BOMInputStream bytes = withoutMark(in);
    return new InputStreamReader(bytes, charset(bytes, unmarked).newDecoder());
  }

  private static BOMInputStream withoutMark(InputStream in) throws IOException {
    return BOMInputStream.builder()
        .setInputStream(in)
        .setByteOrderMarks(
            ByteOrderMark.UTF_8,
            ByteOrderMark.UTF_16LE,
            ByteOrderMark.UTF_16BE,
            ByteOrderMark.UTF_32LE,
            ByteOrderMark.UTF_32BE)
        .get();
  }

  private static Charset charset(BOMInputStream bytes, Charset unmarked) throws IOException {
    return bytes.hasBOM() ? Charset.forName(bytes.getBOMCharsetName()) : unmarked;
  }

  /** Opens the text after its byte order mark. Later marks are part of the text. */
  Reader open() throws IOException {
    return decode(Files.newInputStream(path), charset);
  }

  /** Returns the first characters, at most a few thousand. */
  String start() throws IOException {
    try (Reader reader = open()) {
      CharBuffer start = CharBuffer.allocate(4_096);
      var _ = reader.read(start);
      return start.flip().toString();
    }
  }
}
