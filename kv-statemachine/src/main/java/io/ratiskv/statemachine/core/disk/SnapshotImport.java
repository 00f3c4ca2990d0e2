package io.ratiskv.statemachine.core.disk;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.Store;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/** Copies a snapshot into an empty {@link Database}, with a heap usage independent of its keys. */
final class SnapshotImport {
  /** Index rows arrive unsorted, so they are written in batches of about this much heap. */
  private static final long INDEX_BATCH_BYTES = 8 << 20;

  private final Database database;
  private final Database.Loader data;
  private final Database.Loader longValues;
  private final List<Bytes> indexRows = new ArrayList<>();
  private long indexRowBytes;
  private Store.ExpiringSizes sizes = new Store.ExpiringSizes(0, 0, 0);

  private SnapshotImport(Database database, Database.Loader data, Database.Loader longValues) {
    this.database = database;
    this.data = data;
    this.longValues = longValues;
  }

  static SnapshotSummary run(String name, InputStream in, Database into) throws IOException {
    try (Database.Loader data = into.loader();
        Database.Loader longValues = into.loader()) {
      SnapshotImport copy = new SnapshotImport(into, data, longValues);
      SnapshotView frame = SnapshotReader.visit(name, in, copy::add);
      data.finish();
      longValues.finish();
      copy.writeIndexRows();
      into.write(batch -> MetaRow.addTo(batch, frame, copy.sizes, 0));
      return frame.summary();
    }
  }

  private void add(Bytes key, Value value) {
    Bytes row = Rows.data(key);
    data.add(row.array(), Rows.encode(value));
    if (Rows.isLong(value)) {
      longValues.add(Rows.longValue(row), value.toByteArray());
    }
    Expiry expiry = value.expiry();
    if (expiry != null) {
      sizes = sizes.plus(key, value);
      indexRows.add(Rows.index(expiry));
      indexRowBytes += KvState.expiryBytes(key.length());
      if (indexRowBytes >= INDEX_BATCH_BYTES) {
        writeIndexRows();
      }
    }
  }

  private void writeIndexRows() {
    if (!indexRows.isEmpty()) {
      database.write(batch -> indexRows.forEach(row -> batch.put(row.array(), Bytes.NONE)));
    }
    indexRows.clear();
    indexRowBytes = 0;
  }
}
