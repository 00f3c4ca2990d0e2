package io.ratiskv.statemachine.core.disk;

import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.Store;
import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.FrozenValues;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Enumeration;

/**
 * The row of a {@link Database} that describes all state except the keys and values. It is written
 * together with them, so it tells which log entries the database contains.
 *
 * <p>That state is stored as a <i>frame</i>: a snapshot's sections without ENTRIES and EXPIRIES.
 * The frame is split into further rows, because the sessions can be too large to copy on the heap.
 *
 * @param parts the number of rows that hold the frame
 */
record MetaRow(Store.ExpiringSizes sizes, int parts) {
  private static final int LAYOUT_VERSION = 1;
  private static final int PART_BYTES = 256 << 10;

  /**
   * Adds the row and the frame to a batch, and returns the number of its parts.
   *
   * @param oldParts the number of parts in the database. The surplus ones are deleted, because
   *     their session replies may contain values
   */
  static int addTo(
      Database.Batch batch, SnapshotView view, Store.ExpiringSizes sizes, int oldParts) {
    Parts parts = new Parts(batch);
    try (OutputStream frame = new BufferedOutputStream(parts, PART_BYTES)) {
      new SnapshotWriter(frame).write(view, noEntries -> {});
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    ByteBuffer row = ByteBuffer.allocate(2 * Integer.BYTES + 3 * Long.BYTES).putInt(LAYOUT_VERSION);
    row.putLong(sizes.index()).putLong(sizes.expiring()).putLong(sizes.leased());
    batch.put(Rows.META.array(), row.putInt(parts.count).array());
    for (int surplus = parts.count; surplus < oldParts; surplus++) {
      batch.delete(Rows.framePart(surplus));
    }
    return parts.count;
  }

  /** Stores each write as one part. */
  private static final class Parts extends OutputStream {
    private final Database.Batch batch;
    private int count;

    Parts(Database.Batch batch) {
      this.batch = batch;
    }

    @Override
    public void write(int one) {
      write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      batch.put(Rows.framePart(count++), Bytes.slice(bytes, offset, offset + length));
    }
  }

  /**
   * Reads the row.
   *
   * @throws IOException if a newer release wrote it
   * @throws StorageException if it is missing, as after the loss of the database's latest files
   */
  static MetaRow read(Base base) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(require(base, Rows.META.array()));
    int version = in.getInt();
    if (version != LAYOUT_VERSION) {
      throw new IOException(
          "expected a database with layout version %s, found %s; run the release that wrote it"
              .formatted(LAYOUT_VERSION, version));
    }
    return new MetaRow(
        new Store.ExpiringSizes(in.getLong(), in.getLong(), in.getLong()), in.getInt());
  }

  private static byte[] require(Base base, byte[] row) {
    byte[] value = base.get(row);
    if (value == null) {
      throw base.corrupt("the database has no metadata");
    }
    return value;
  }

  /** Reads the frame from the base that has this row, as a view of {@code values}. */
  @SuppressWarnings("JdkObsolete") // SequenceInputStream needs an Enumeration.
  SnapshotView view(Base base, FrozenValues values) throws IOException {
    Enumeration<InputStream> frame =
        new Enumeration<>() {
          private int next;

          @Override
          public boolean hasMoreElements() {
            return next < parts;
          }

          @Override
          public InputStream nextElement() {
            return new ByteArrayInputStream(require(base, Rows.framePart(next++)));
          }
        };
    return SnapshotReader.readFrame(new SequenceInputStream(frame), values);
  }
}
