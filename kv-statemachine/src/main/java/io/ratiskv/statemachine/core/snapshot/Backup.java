package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.statemachine.core.ClusterTime;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.Value;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;

/**
 * A verified backup file, which may be compressed with gzip. It is copied section by section, so
 * restoring it needs only a few MiB of heap at any size.
 */
public record Backup(Path file, SnapshotSummary summary) implements SnapshotSource {
  @Override
  public void writeInEpoch(long epoch, long version, OutputStream out) throws IOException {
    try (InputStream bytes = open()) {
      SectionReader in = new SectionReader(file.toString(), bytes);
      SnapshotWriter writer = new SnapshotWriter(out);
      writer.begin(summary.inEpoch(epoch, version));
      TimeSection old = TimeSection.read(in);
      writer.time(FeatureLevel.NEWEST, old.time(), old.leases(), old.expiringKeys());
      for (byte type = in.type(); type != SnapshotFormat.END; type = in.next()) {
        if (type != SnapshotFormat.TIME && type != SnapshotFormat.SESSIONS) {
          writer.section(type, in.content());
        }
      }
      in.end();
      writer.end();
    }
  }

  private InputStream open() throws IOException {
    return new BackupInput(file.toString(), Files.newInputStream(file));
  }

  @Override
  public SnapshotSource withoutLeases() throws IOException {
    try (InputStream bytes = open()) {
      ClusterTime time = TimeSection.read(new SectionReader(file.toString(), bytes)).time();
      return new WithoutLeases(summary, time, this::visit);
    }
  }

  /** What a new epoch keeps of the section {@code TIME}. */
  private record TimeSection(ClusterTime time, int leases, long expiringKeys) {
    /** Moves from the start of a file to the first section after the summary. */
    static TimeSection read(SectionReader in) throws IOException {
      byte type = in.next();
      while (type == SnapshotFormat.HEADER || type == SnapshotFormat.RETIRED) {
        type = in.next();
      }
      if (type != SnapshotFormat.TIME) {
        // The first feature level has no time, and nothing that expires.
        return new TimeSection(ClusterTime.START, 0, 0);
      }
      CodedInputStream items = in.items();
      var _ = items.readUInt32(); // The feature level.
      ClusterTime time =
          new ClusterTime(items.readUInt64(), items.readUInt64(), items.readSInt64());
      return new TimeSection(time, items.readUInt32(), items.readUInt64());
    }
  }

  private void visit(SnapshotWriter.Visitor visitor) throws IOException {
    try (InputStream bytes = open()) {
      SectionReader in = new SectionReader(file.toString(), bytes);
      in.next();
      while (in.type() != SnapshotFormat.END) {
        if (in.type() == SnapshotFormat.ENTRIES) {
          visitSection(in, visitor);
        } else {
          in.next();
        }
      }
    }
  }

  /** Visits the entries of the current section with their expiries, and moves to the next one. */
  private static void visitSection(SectionReader in, SnapshotWriter.Visitor visitor)
      throws IOException {
    List<Bytes> keys = new ArrayList<>();
    List<Value> values = new ArrayList<>();
    in.each(() -> {
      keys.add(Bytes.wrap(in.items().readByteArray()));
      long version = in.items().readUInt64();
      values.add(Value.of(Bytes.wrap(in.items().readByteArray()), version));
    });
    if (in.next() == SnapshotFormat.EXPIRIES) {
      in.each(() -> {
        int i = (int) in.number("position of a key", 0, keys.size() - 1);
        Expiry expiry = new Expiry(in.items().readUInt64(), in.items().readFixed64(), keys.get(i));
        values.set(i, values.get(i).withExpiry(expiry));
      });
    }
    for (int i = 0; i < keys.size(); i++) {
      visitor.entry(keys.get(i), values.get(i));
    }
  }
}
