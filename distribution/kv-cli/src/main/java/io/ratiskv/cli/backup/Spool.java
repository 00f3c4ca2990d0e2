package io.ratiskv.cli.backup;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.function.Consumer;

/**
 * A sequence of records in a private temporary file. A failure of the file is a {@link
 * CommandException}. Not thread-safe.
 */
final class Spool implements AutoCloseable {
  private final FileChannel file;
  private final DataOutputStream end;
  private long count;

  Spool() {
    try {
      file =
          FileChannel.open(
              Files.createTempFile("kv-history-", ".tmp"), READ, WRITE, DELETE_ON_CLOSE);
    } catch (IOException e) {
      throw failed(e);
    }
    end = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file)));
  }

  void add(byte[] record) {
    try {
      end.writeInt(record.length);
      end.write(record);
      count++;
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /** Passes on the records in their order. None may be added afterwards. */
  void forEach(Consumer<byte[]> records) {
    try {
      end.flush();
      DataInputStream in =
          new DataInputStream(new BufferedInputStream(Channels.newInputStream(file.position(0))));
      for (long i = 0; i < count; i++) {
        byte[] record = new byte[in.readInt()];
        in.readFully(record);
        records.accept(record);
      }
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private static CommandException failed(IOException cause) {
    return new CommandException(
        ExitCode.NOT_APPLIED,
        ("cannot keep the lines in a temporary file in %s: %s. Select fewer changes, or set"
                + " -Djava.io.tmpdir in KV_JAVA_OPTS")
            .formatted(System.getProperty("java.io.tmpdir"), cause),
        cause);
  }

  @Override
  public void close() {
    try {
      file.close();
    } catch (IOException e) {
      throw failed(e);
    }
  }
}
