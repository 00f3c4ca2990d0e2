package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.statemachine.core.ClusterTime;
import io.ratiskv.statemachine.core.Lease;
import io.ratiskv.statemachine.core.PastWrites;
import io.ratiskv.statemachine.core.Session;
import io.ratiskv.statemachine.core.Session.StoredReply;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.Value;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;

/** Writes a {@link SnapshotView} in the {@link SnapshotFormat}. */
public final class SnapshotWriter {
  private final OutputStream out;
  private final SectionBuffer content = new SectionBuffer();
  private final CodedOutputStream items = CodedOutputStream.newInstance(content);

  /** The expiries of the keys in the current section of entries. */
  private final ByteArrayOutputStream expiryContent = new ByteArrayOutputStream();

  private final CodedOutputStream expiries = CodedOutputStream.newInstance(expiryContent);

  /** The total of {@link #items} before the current section. Both may overflow. */
  private int sectionStart;

  /** The number of entries in the current section. */
  private int entries;

  private long sections;

  public SnapshotWriter(OutputStream out) {
    this.out = out;
  }

  /** The entries of a snapshot, which can be visited repeatedly in key order. */
  public interface Walk {
    void visit(Visitor visitor) throws IOException;
  }

  public interface Visitor {
    void entry(Bytes key, Value value) throws IOException;
  }

  /** Writes a view. Every replica writes the same bytes. Doesn't close {@code out}. */
  public static void write(SnapshotView view, OutputStream out) throws IOException {
    new SnapshotWriter(out).write(view, entriesOf(view));
  }

  static Walk entriesOf(SnapshotView view) {
    return visitor -> {
      try (KeyWalk all = view.values().walk(KeyRange.ALL, false)) {
        while (all.next()) {
          visitor.entry(all.key(), all.value());
        }
      }
    };
  }

  /** Writes a view, taking its entries from the walk. */
  public void write(SnapshotView view, Walk walk) throws IOException {
    for (Iterator<Session> sessions = beforeSessions(view); sessions.hasNext(); ) {
      nextSession(sessions);
    }
    walk.visit(this::entry);
    afterEntries();
  }

  /** Writes all sections that precede the sessions, and returns the sessions in their order. */
  Iterator<Session> beforeSessions(SnapshotView view) throws IOException {
    begin(view.summary());
    if (view.featureLevel() >= ReplayRules.EXPIRY) {
      time(view.featureLevel(), view.time(), view.leases().size(), view.expiringKeys());
      leases(view.leases());
    }
    return sorted(view.sessions(), Comparator.comparingLong(Session::id)).iterator();
  }

  /** Writes the next session. The entries follow the last one. */
  void nextSession(Iterator<Session> sessions) throws IOException {
    session(sessions.next());
    if (isFull() || !sessions.hasNext()) {
      endSection(SnapshotFormat.SESSIONS);
    }
  }

  /** Writes the remaining entries and the end of the snapshot. */
  void afterEntries() throws IOException {
    endEntries();
    end();
  }

  /** Writes the magic number and the sections that hold the summary. */
  void begin(SnapshotSummary summary) throws IOException {
    out.write(SnapshotFormat.MAGIC);
    section(SnapshotFormat.HEADER, SnapshotHeader.encode(summary));
    for (String server : summary.parameters().retiredServers()) {
      items.writeStringNoTag(server);
    }
    endSection(SnapshotFormat.RETIRED);
  }

  void end() throws IOException {
    section(SnapshotFormat.END, ByteBuffer.allocate(Long.BYTES).putLong(sections).array());
  }

  private static <T> List<T> sorted(List<T> items, Comparator<T> order) {
    return items.stream().sorted(order).toList();
  }

  /** Writes the section that follows the summary. */
  void time(int featureLevel, ClusterTime time, int leases, long expiringKeys) throws IOException {
    items.writeUInt32NoTag(featureLevel);
    items.writeUInt64NoTag(time.millis());
    items.writeUInt64NoTag(time.term());
    items.writeSInt64NoTag(time.ahead());
    items.writeUInt32NoTag(leases);
    items.writeUInt64NoTag(expiringKeys);
    endSection(SnapshotFormat.TIME);
  }

  private void leases(List<Lease> leases) throws IOException {
    for (Lease lease : sorted(leases, Comparator.comparing(Lease::id, Long::compareUnsigned))) {
      items.writeFixed64NoTag(lease.id());
      items.writeStringNoTag(lease.principal());
      items.writeUInt64NoTag(lease.deadlineMillis());
      endSectionIfFull(SnapshotFormat.LEASES);
    }
    endSection(SnapshotFormat.LEASES);
  }

  private void session(Session session) throws IOException {
    items.writeUInt64NoTag(session.id());
    items.writeUInt64NoTag(session.next());
    items.writeUInt64NoTag(session.lastIndex());
    items.writeStringNoTag(session.principal());
    items.writeByteArrayNoTag(session.nonce().array());
    items.writeUInt32NoTag(session.replies().size());
    for (StoredReply reply : session.replies()) {
      items.writeFixed64NoTag(reply.fingerprint());
      items.writeBytesNoTag(reply.result());
    }
    PastWrites past = session.past();
    if (past != null) {
      past.write(items);
    }
  }

  void entry(Bytes key, Value value) throws IOException {
    items.writeByteArrayNoTag(key.array());
    items.writeUInt64NoTag(value.version());
    items.writeBytesNoTag(value.toByteString());
    Expiry expiry = value.expiry();
    if (expiry != null) {
      expiries.writeUInt32NoTag(entries);
      expiries.writeUInt64NoTag(expiry.deadlineMillis());
      expiries.writeFixed64NoTag(expiry.lease());
    }
    entries++;
    if (isFull()) {
      endEntries();
    }
  }

  private void endEntries() throws IOException {
    endSection(SnapshotFormat.ENTRIES);
    entries = 0;
    expiries.flush();
    if (expiryContent.size() > 0) {
      section(SnapshotFormat.EXPIRIES, expiryContent.toByteArray());
      expiryContent.reset();
    }
  }

  private boolean isFull() {
    return items.getTotalBytesWritten() - sectionStart >= SnapshotFormat.SECTION_BYTES;
  }

  private void endSectionIfFull(byte type) throws IOException {
    if (isFull()) {
      endSection(type);
    }
  }

  private void endSection(byte type) throws IOException {
    items.flush();
    sectionStart = items.getTotalBytesWritten();
    if (content.size() > 0) {
      section(type, content.array(), content.size());
      content.reset();
    }
  }

  void section(byte type, byte[] bytes) throws IOException {
    section(type, bytes, bytes.length);
  }

  private void section(byte type, byte[] bytes, int count) throws IOException {
    int length = SnapshotFormat.FRAME_BYTES + SnapshotFormat.CHECKSUM_BYTES;
    ByteBuffer frame = ByteBuffer.allocate(length).put(type).putInt(count);
    CRC32C checksum = new CRC32C();
    checksum.update(frame.array(), 0, SnapshotFormat.FRAME_BYTES);
    checksum.update(bytes, 0, count);
    frame.putInt((int) checksum.getValue());
    out.write(frame.array(), 0, SnapshotFormat.FRAME_BYTES);
    out.write(bytes, 0, count);
    out.write(frame.array(), SnapshotFormat.FRAME_BYTES, SnapshotFormat.CHECKSUM_BYTES);
    sections++;
  }
}
