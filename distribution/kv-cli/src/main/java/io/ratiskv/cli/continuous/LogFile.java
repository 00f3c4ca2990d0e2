package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.continuous.LogFormat.Frame;
import io.ratiskv.cli.continuous.LogFormat.Header;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A file of consecutive log entries, with the first index that its name states. */
record LogFile(Path path, long firstIndex) {
  /**
   * Opens the file, which may still grow.
   *
   * @throws DamagedLogException if its header is corrupt
   * @throws CommandException if it has a newer format
   */
  Reader open() throws IOException {
    InputStream in = new BufferedInputStream(Files.newInputStream(path));
    try {
      return new Reader(this, in);
    } catch (IOException | RuntimeException e) {
      in.close();
      throw e;
    }
  }

  /** Returns the header; null if it is corrupt. */
  @Nullable Header header() throws IOException {
    try (Reader reader = open()) {
      return reader.header();
    } catch (DamagedLogException e) {
      return null;
    }
  }

  /** Reads the records of one file in order. Not thread-safe. */
  static final class Reader implements Closeable {
    private final Path path;
    private final InputStream in;
    private final Header header;
    private long nextIndex;
    private long offset = Header.BYTES;
    private boolean isTorn;

    private Reader(LogFile file, InputStream in) throws IOException {
      this.path = file.path();
      this.in = in;
      this.header = readHeader();
      this.nextIndex = header.firstIndex();
      if (nextIndex != file.firstIndex()) {
        throw new DamagedLogException(path, "it begins with entry " + nextIndex);
      }
    }

    private Header readHeader() throws IOException {
      byte[] bytes = in.readNBytes(Header.BYTES);
      int magic = LogFormat.MAGIC.length;
      if (bytes.length < Header.BYTES
          || !Arrays.equals(bytes, 0, magic, LogFormat.MAGIC, 0, magic)
          || !LogFormat.isIntact(bytes)) {
        throw new DamagedLogException(path, "it has no valid header");
      }
      int version = ByteBuffer.wrap(bytes).getInt(magic);
      if (version != LogFormat.VERSION) {
        throw new CommandException(
            ExitCode.DATA_UNUSABLE,
            "%s has format %d, but this release reads only format %d: use a newer release"
                .formatted(path, version, LogFormat.VERSION));
      }
      return Header.decode(bytes);
    }

    Header header() {
      return header;
    }

    /** Throws if the file belongs to another cluster. */
    void checkEpoch(long epoch) throws DamagedLogException {
      if (header.epoch() != epoch) {
        throw new DamagedLogException(path, "it belongs to another epoch");
      }
    }

    /**
     * Reads and verifies the next record.
     *
     * @return null at the end of the file, or if the last record is short or {@linkplain TornRecord
     *     torn}
     * @throws DamagedLogException if the record is corrupt
     */
    @Nullable LogRecord next() throws IOException {
      byte[] start = in.readNBytes(Frame.BYTES);
      if (start.length < Frame.BYTES) {
        return incomplete();
      }
      Frame frame = Frame.decode(start);
      if (!LogFormat.isFrame(start)) {
        if (TornRecord.lacksFrame(start, offset, in)) {
          return torn();
        }
        throw damaged("has an invalid frame");
      }
      if (frame.firstIndex() != nextIndex) {
        throw damaged("begins with entry " + frame.firstIndex() + " instead of " + nextIndex);
      }
      byte[] body = new byte[frame.bodyBytes()];
      if (in.readNBytes(body, 0, body.length) < body.length) {
        return incomplete();
      }
      if (!LogFormat.isIntact(body)) {
        if (TornRecord.lacksBody(body, offset + Frame.BYTES, in)) {
          return torn();
        }
        throw damaged("has a wrong checksum");
      }
      nextIndex = frame.lastIndex() + 1;
      offset += Frame.BYTES + body.length;
      return new LogRecord(frame, body);
    }

    /**
     * Describes the torn record at which {@link #next} has ended; null if it has met none. Unlike a
     * short record, it cannot be an append that is still running.
     */
    @Nullable String tear() {
      return isTorn ? damaged("is torn, as after a power failure").getMessage() : null;
    }

    private @Nullable LogRecord torn() throws DamagedLogException {
      isTorn = true;
      return incomplete();
    }

    /** A file is created with its first record, so only a later one can be in progress. */
    private @Nullable LogRecord incomplete() throws DamagedLogException {
      if (offset == Header.BYTES) {
        throw damaged("is truncated");
      }
      return null;
    }

    private DamagedLogException damaged(String fault) {
      return new DamagedLogException(path, "the record at byte " + offset + " " + fault);
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }

  /** An intact record, whose entries are decompressed on demand. */
  @SuppressWarnings("ArrayRecordComponent") // Records are never compared.
  record LogRecord(Frame frame, byte[] body) {
    List<CopiedEntry> entries() throws IOException {
      return LogFormat.decodeEntries(frame, body);
    }
  }
}
