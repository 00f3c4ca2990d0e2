package io.ratiskv.statemachine.core;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A verified backup file. It is copied section by section, so restoring it needs only a few MiB of
 * heap at any size.
 */
public record Backup(Path file, SnapshotSummary summary) implements SnapshotSource {
  /**
   * Reads and verifies the whole file.
   *
   * @throws CorruptSnapshotException if it is corrupt or truncated
   */
  public static Backup verify(Path file) throws IOException {
    return new Backup(file, SnapshotReader.check(file));
  }

  @Override
  public void writeInEpoch(long epoch, OutputStream out) throws IOException {
    try (InputStream bytes = new BufferedInputStream(Files.newInputStream(file))) {
      SectionReader in = new SectionReader(file.toString(), bytes);
      SnapshotWriter writer = new SnapshotWriter(out);
      writer.begin(summary.inEpoch(epoch));
      for (byte type = in.next(); type != SnapshotFormat.END; type = in.next()) {
        if (type != SnapshotFormat.HEADER
            && type != SnapshotFormat.RETIRED
            && type != SnapshotFormat.SESSIONS) {
          writer.section(type, in.content());
        }
      }
      in.end();
      writer.end();
    }
  }
}
