package io.ratiskv.cli.transfer;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** A private file with the content of a stream. Closing it or ending the JVM deletes the file. */
record TemporaryCopy(Path path) implements Closeable {
  /** Copies a stream, and leaves it open. */
  static TemporaryCopy of(InputStream in) throws IOException {
    TemporaryCopy copy = new TemporaryCopy(Files.createTempFile("kv-import-", ".tmp"));
    copy.path.toFile().deleteOnExit();
    try (OutputStream out = Files.newOutputStream(copy.path)) {
      in.transferTo(out);
    } catch (IOException e) {
      copy.close();
      throw e;
    }
    return copy;
  }

  @Override
  public void close() throws IOException {
    Files.deleteIfExists(path);
  }
}
