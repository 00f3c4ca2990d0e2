package io.ratiskv.cli.transfer;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** A private file with the content of a stream. Closing it or ending the JVM deletes the file. */
record TemporaryCopy(Path path) implements Closeable {
  /**
   * Copies a stream, and leaves it open.
   *
   * @throws IOException if the stream cannot be read
   * @throws TemporaryFileException if the copy cannot be written
   */
  static TemporaryCopy of(InputStream in) throws IOException {
    TemporaryCopy copy;
    try {
      copy = new TemporaryCopy(Files.createTempFile("kv-import-", ".tmp"));
    } catch (IOException e) {
      throw new TemporaryFileException(e);
    }
    copy.path.toFile().deleteOnExit();
    boolean isReading = false;
    try (OutputStream out = Files.newOutputStream(copy.path)) {
      byte[] buffer = new byte[1 << 16];
      for (int length = 0; length >= 0; ) {
        out.write(buffer, 0, length);
        isReading = true;
        length = in.read(buffer);
        isReading = false;
      }
    } catch (IOException e) {
      copy.close();
      if (isReading) {
        throw e;
      }
      throw new TemporaryFileException(e);
    }
    return copy;
  }

  @Override
  public void close() throws IOException {
    Files.deleteIfExists(path);
  }
}
