package io.ratiskv.cli.backup;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.snapshot.SnapshotSource;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/** Reports on standard error how much of a large backup has been copied. Not thread-safe. */
final class RestoreProgress implements SnapshotSource {
  /** The number of bytes between progress reports. Smaller backups are restored silently. */
  static final long STEP_BYTES = 128L << 20;

  private final SnapshotSource backup;
  private final long totalBytes;
  private final Shell shell;

  RestoreProgress(SnapshotSource backup, long totalBytes, Shell shell) {
    this.backup = backup;
    this.totalBytes = totalBytes;
    this.shell = shell;
  }

  /** Tracks a state whose size as a file can only be estimated. */
  static RestoreProgress of(SnapshotSource state, Shell shell) {
    SnapshotSummary summary = state.summary();
    return new RestoreProgress(
        state, SnapshotFile.estimateLength(summary.keys(), summary.bytes()), shell);
  }

  @Override
  public SnapshotSummary summary() {
    return backup.summary();
  }

  @Override
  public SnapshotSource withoutLeases() throws IOException {
    return new RestoreProgress(backup.withoutLeases(), totalBytes, shell);
  }

  @Override
  public void writeInEpoch(long epoch, long version, OutputStream out) throws IOException {
    backup.writeInEpoch(
        epoch,
        version,
        new FilterOutputStream(out) {
          private long written;

          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
            written += length;
            if (written % STEP_BYTES < length && written >= STEP_BYTES) {
              shell.note(
                  String.format(
                      "writing the data directories: %s of %s MiB",
                      written >> 20, totalBytes >> 20));
            }
          }
        });
  }
}
