package io.ratiskv.statemachine.core.snapshot;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/** Reads a backup that may be compressed with gzip. Not thread-safe. */
public final class BackupInput extends InputStream {
  private static final int BUFFER_BYTES = 1 << 16;

  private final String name;
  private final InputStream file;

  /** Null until the first read has examined the file. */
  private @Nullable InputStream plain;

  private long offset;

  /**
   * Wraps a stream, which it closes. A damaged compression is a {@link CorruptSnapshotException}.
   *
   * @param name the file name, for error messages
   */
  public BackupInput(String name, InputStream file) {
    this.name = name;
    this.file = new BufferedInputStream(file, BUFFER_BYTES);
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] into, int start, int length) throws IOException {
    try {
      if (plain == null) {
        file.mark(2);
        boolean isCompressed = (file.read() | (file.read() << 8)) == GZIPInputStream.GZIP_MAGIC;
        file.reset();
        plain = isCompressed ? new GZIPInputStream(file, BUFFER_BYTES) : file;
      }
      int count = plain.read(into, start, length);
      offset += Math.max(0, count);
      return count;
    } catch (EOFException | ZipException e) {
      String found =
          e instanceof EOFException ? "the end of the file" : "an error: " + e.getMessage();
      throw new CorruptSnapshotException(name, offset, "intact gzip data", found);
    }
  }

  /** Returns the number of uncompressed bytes that were read. */
  public long offset() {
    return offset;
  }

  @Override
  public void close() throws IOException {
    (plain == null ? file : plain).close();
  }
}
