package io.ratiskv.statemachine.snapshot;

import java.io.IOException;
import java.io.InputStream;
import java.util.OptionalLong;

/**
 * An open snapshot, in the snapshot format. The holder must close it.
 *
 * @param index the index of its last entry
 * @param length its length in bytes; empty if that is known only at the end of {@code bytes}
 */
public record SnapshotContent(long index, OptionalLong length, InputStream bytes)
    implements AutoCloseable {
  /** Opens a snapshot on demand. */
  @FunctionalInterface
  public interface Source {
    SnapshotContent open() throws IOException;
  }

  @Override
  public void close() throws IOException {
    bytes.close();
  }
}
