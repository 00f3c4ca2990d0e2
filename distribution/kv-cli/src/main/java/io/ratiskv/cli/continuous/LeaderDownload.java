package io.ratiskv.cli.continuous;

import io.ratiskv.cli.connection.LeaderCalls;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.ratis.storage.BackupFile;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Downloads full backups from the leader.
 *
 * @param servers returns the endpoints that currently serve the log
 */
record LeaderDownload(
    ContinuousBackup.Options options, Supplier<List<String>> servers, Consumer<String> notes)
    implements FullBackups.Download {
  @Override
  public SnapshotSummary to(Path file) throws IOException {
    List<String> serving = servers.get();
    if (serving.isEmpty()) {
      throw new IOException("no server responds");
    }
    try (LeaderCalls leader = new LeaderCalls(serving, options.timeout(), options.tls())) {
      return leader.call((admin, endpoint) -> write(file, admin, endpoint));
    } catch (UncheckedIOException | KvException | CommandException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private SnapshotSummary write(Path file, KvAdmin admin, String endpoint) {
    try {
      checkSpace(admin.status(endpoint).data());
      return BackupFile.write(
          file,
          out -> {
            var _ = admin.backup(endpoint, out);
          },
          new LongSteps(notes));
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  /** A backup that cannot fit would cost the leader a snapshot, and take the log's last space. */
  private void checkSpace(ServerStatus.Data data) throws IOException {
    long needed = SnapshotFile.estimateLength(data.keys(), data.bytes());
    // Files.getFileStore fails in a chroot, and some file systems report no size.
    long free = options.directory().toFile().getUsableSpace();
    if (free < needed && options.directory().toFile().getTotalSpace() > 0) {
      throw new IOException(
          "it needs about %d bytes, but %s has only %d free: add space, or lower --keep"
              .formatted(needed, options.directory(), free));
    }
  }
}
