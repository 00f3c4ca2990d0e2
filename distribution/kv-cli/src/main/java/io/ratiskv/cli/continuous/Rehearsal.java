package io.ratiskv.cli.continuous;

import io.ratiskv.cli.continuous.Inventory.Range;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;

/** Replays a range from its first full backup, and compares the state with each later backup. */
public final class Rehearsal {
  private Rehearsal() {}

  /**
   * Replays a whole range.
   *
   * @return the number of later backups, all of which were equal byte for byte
   * @throws PointException if an entry cannot be applied, or a backup differs
   */
  public static int run(
      BackupDirectory directory, Range range, ReplayState.Storage storage, LongSteps steps)
      throws IOException {
    List<FullBackup> backups =
        directory.backups().stream()
            .filter(backup -> backup.index() >= range.first().index())
            .filter(backup -> backup.index() <= range.last().index())
            .toList();
    try (BackupReplay replay =
        BackupReplay.from(directory, backups.get(0), Limit.END, storage, steps)) {
      for (FullBackup backup : backups.subList(1, backups.size())) {
        advance(replay, backup.index());
        if (!isEqual(replay.state().view(), backup, steps)) {
          String problem = backup.path() + " differs from the state that the log leads to";
          throw PointException.of(problem, directory, List.of(), backup.index(), null);
        }
      }
      advance(replay, range.last().index());
    }
    return backups.size() - 1;
  }

  private static void advance(BackupReplay replay, long index) throws IOException {
    while (replay.state().index() < index) {
      CopiedEntry entry = replay.next();
      if (entry == null) {
        throw replay.interruption("the log has become shorter");
      }
      replay.apply(entry, EntryListener.NONE);
    }
  }

  private static boolean isEqual(SnapshotView view, FullBackup backup, LongSteps steps)
      throws IOException {
    try (InputStream expected = steps.read("comparing a backup", backup.path())) {
      Comparison comparison = new Comparison(expected);
      SnapshotWriter.write(view, comparison);
      return comparison.isEqual && expected.read() < 0;
    }
  }

  /** Compares what is written with a stream. */
  private static final class Comparison extends OutputStream {
    private final InputStream expected;
    private boolean isEqual = true;

    Comparison(InputStream expected) {
      this.expected = expected;
    }

    @Override
    public void write(int one) throws IOException {
      isEqual &= expected.read() == (one & 0xff);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      byte[] other = expected.readNBytes(length);
      isEqual &= Arrays.equals(bytes, offset, offset + length, other, 0, other.length);
    }
  }
}
