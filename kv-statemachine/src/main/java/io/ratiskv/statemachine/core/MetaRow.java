package io.ratiskv.statemachine.core;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The row of a {@link Database} that holds all state except the keys and values. It is written
 * together with them, so it tells which log entries the database contains.
 *
 * @param frame a snapshot's sections without ENTRIES and EXPIRIES
 */
record MetaRow(Store.ExpiringSizes sizes, Bytes frame) {
  private static final int LAYOUT_VERSION = 1;
  private static final int HEADER_BYTES = Integer.BYTES + 3 * Long.BYTES;

  static MetaRow of(SnapshotView view, Store.ExpiringSizes sizes) throws IOException {
    ByteArrayOutputStream frame = new ByteArrayOutputStream();
    new SnapshotWriter(frame).write(view, noEntries -> {});
    return new MetaRow(sizes, Bytes.wrap(frame.toByteArray()));
  }

  /**
   * Reads the row.
   *
   * @throws IOException if a newer release wrote it
   * @throws StorageException if it is missing, as after the loss of the database's latest files
   */
  static MetaRow read(Base base) throws IOException {
    byte[] row = base.get(Rows.META.array());
    if (row == null) {
      throw new StorageException("the database has no metadata", true, null);
    }
    ByteBuffer in = ByteBuffer.wrap(row);
    int version = in.getInt();
    if (version != LAYOUT_VERSION) {
      throw new IOException(
          "expected a database with layout version %s, found %s; run the release that wrote it"
              .formatted(LAYOUT_VERSION, version));
    }
    return new MetaRow(
        new Store.ExpiringSizes(in.getLong(), in.getLong(), in.getLong()),
        Bytes.wrap(Bytes.slice(row, HEADER_BYTES, row.length)));
  }

  void addTo(Database.Batch batch) {
    ByteBuffer row = ByteBuffer.allocate(HEADER_BYTES + frame.length()).putInt(LAYOUT_VERSION);
    row.putLong(sizes.index()).putLong(sizes.expiring()).putLong(sizes.leased());
    batch.put(Rows.META.array(), row.put(frame.array()).array());
  }

  /** Decodes the frame into a view of {@code values}. */
  SnapshotView view(FrozenValues values) throws IOException {
    return SnapshotReader.readFrame(new ByteArrayInputStream(frame.array()), values);
  }
}
