package io.ratiskv.statemachine.snapshot;

import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a crash leaves of a snapshot install. Ratis renames the old snapshot directory, moves the
 * new one into its place, and deletes the old one.
 */
public final class InterruptedInstall {
  private static final Logger LOG = LoggerFactory.getLogger(InterruptedInstall.class);

  private InterruptedInstall() {}

  /** Returns the renamed predecessors of a snapshot directory, newest first. */
  public static List<Path> renamed(Path snapshots) throws IOException {
    Path parent = snapshots.toAbsolutePath().getParent();
    if (parent == null || !Files.isDirectory(parent)) {
      return List.of();
    }
    // The time of the install follows this prefix.
    String prefix = snapshots.getFileName() + ".tmp";
    try (Stream<Path> files = Files.list(parent)) {
      return files
          .filter(file -> String.valueOf(file.getFileName()).startsWith(prefix))
          .sorted(Comparator.reverseOrder())
          .toList();
    }
  }

  /**
   * Moves the old directory back if the new one is missing; the log still continues from it.
   * Otherwise deletes the old one. Idempotent.
   */
  public static void recover(Path snapshots) throws IOException {
    for (Path old : renamed(snapshots)) {
      if (Files.exists(snapshots)) {
        DurableFiles.deleteTree(old);
      } else {
        LOG.warn(
            "the server stopped while it installed a snapshot; returning to the snapshots in {}",
            old);
        Files.move(old, snapshots);
        DurableFiles.forceParent(snapshots);
      }
    }
  }
}
