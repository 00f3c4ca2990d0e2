package io.ratiskv.service.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.apache.ratis.thirdparty.com.google.common.primitives.Bytes;

/** Reads hand-edited UTF-8 files, such as settings and access rules. */
public final class TextFile {
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  /** Enough for 10,000 access rules of 800 bytes. */
  private static final int MAX_BYTES = 8 << 20;

  private TextFile() {}

  /**
   * Returns the text without a byte order mark.
   *
   * @throws IOException if there is no such file, or it is too large or not in UTF-8; the message
   *     names the file
   */
  public static String read(Path file) throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      // A pipe or a device has no size.
      bytes = in.readNBytes(MAX_BYTES + 1);
    } catch (NoSuchFileException e) {
      throw new IOException("file not found: " + file, e);
    } catch (AccessDeniedException e) {
      throw new IOException(
          "cannot read %s: permission denied for the user %s"
              .formatted(file, System.getProperty("user.name")),
          e);
    } catch (IOException e) {
      throw new IOException("cannot read " + file + ": " + e.getMessage(), e);
    }
    if (bytes.length > MAX_BYTES) {
      throw new IOException(
          "%s is larger than %d MiB, the limit for settings and access rules: check the file name"
              .formatted(file, MAX_BYTES >> 20));
    }
    // UTF-16 encodes each ASCII character with a zero byte.
    if (Bytes.contains(bytes, (byte) 0)) {
      throw new IOException(file + " appears to be UTF-16: save it as UTF-8");
    }
    try {
      String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    } catch (CharacterCodingException e) {
      throw new IOException(
          file + " is not valid UTF-8 (it may be ISO-8859-1): save the file as UTF-8", e);
    }
  }
}
