package io.ratiskv.cli.undo;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.ratiskv.cli.transfer.TemporaryFileException;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;

/**
 * Keeps what each change replaced in a private temporary file, so that an undo can take the keys in
 * any order without their values on the heap. A failure of the file is a {@link
 * TemporaryFileException}. Not thread-safe.
 */
final class EarlierValues implements Closeable {
  private static final int HEADER_BYTES = 4 * Long.BYTES;
  private static final int WINDOW_BYTES = 4096;

  /** Describes an earlier value, with the components of its {@link ChangeLine}. */
  record Header(long line, long version, long expiryMillis, long checksum) {}

  private final FileChannel file;
  private final OutputStream end;
  private long size;

  /** The bytes that were read last, which begin at {@link #windowOffset}. */
  private byte[] window = {};

  private long windowOffset;

  EarlierValues() {
    try {
      file =
          FileChannel.open(Files.createTempFile("kv-undo-", ".tmp"), READ, WRITE, DELETE_ON_CLOSE);
    } catch (IOException e) {
      throw new TemporaryFileException(e);
    }
    end = new BufferedOutputStream(Channels.newOutputStream(file), 1 << 16);
  }

  /** Stores a value, and returns its offset, which is above all earlier ones. */
  long add(Header header, byte[] value) {
    try {
      end.write(
          ByteBuffer.allocate(HEADER_BYTES)
              .putLong(header.line())
              .putLong(header.version())
              .putLong(header.expiryMillis())
              .putLong(header.checksum())
              .array());
      end.write(value);
    } catch (IOException e) {
      throw new TemporaryFileException(e);
    }
    long offset = size;
    size += HEADER_BYTES + value.length;
    return offset;
  }

  Header header(long offset) {
    ByteBuffer bytes = read(offset, HEADER_BYTES);
    return new Header(bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getLong());
  }

  byte[] value(long offset, int length) {
    byte[] value = new byte[length];
    read(offset + HEADER_BYTES, length).get(value);
    return value;
  }

  private ByteBuffer read(long offset, int length) {
    if (offset < windowOffset || offset + length > windowOffset + window.length) {
      byte[] bytes = new byte[Math.max(length, (int) Math.min(WINDOW_BYTES, size - offset))];
      try {
        end.flush();
        for (ByteBuffer into = ByteBuffer.wrap(bytes); into.hasRemaining(); ) {
          if (file.read(into, offset + into.position()) < 0) {
            throw new EOFException("the file was truncated");
          }
        }
      } catch (IOException e) {
        throw new TemporaryFileException(e);
      }
      window = bytes;
      windowOffset = offset;
    }
    return ByteBuffer.wrap(window, (int) (offset - windowOffset), length);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
