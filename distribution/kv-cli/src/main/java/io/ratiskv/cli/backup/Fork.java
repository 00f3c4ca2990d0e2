package io.ratiskv.cli.backup;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.ratis.storage.OfflineData;
import io.ratiskv.ratis.storage.Salvage;
import io.ratiskv.statemachine.core.snapshot.SnapshotSource;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Creates a new cluster from the most advanced of several data directories. */
final class Fork {
  private final Shell shell;
  private final NewClusterOptions options;
  private final @Nullable String cluster;

  /**
   * The data directory of a surviving server, and the position of its last usable entry.
   *
   * @param cluster null if the identity file is corrupt or missing
   * @param term the term of that entry; -1 if there is none
   * @param index the index of that entry; -1 if there is none
   */
  private record Survivor(
      Path directory, @Nullable String cluster, long epoch, long term, long index) {
    boolean isAhead(Survivor other) {
      return term > other.term || (term == other.term && index > other.index);
    }

    boolean isUnknown() {
      return cluster == null && index < 0;
    }

    boolean conflictsWith(Survivor other) {
      boolean hasOtherName =
          cluster != null && other.cluster != null && !cluster.equals(other.cluster);
      return hasOtherName || (epoch != other.epoch && !isUnknown() && !other.isUnknown());
    }
  }

  /** Prepares a fork. Without a {@code cluster}, the new cluster gets the name of the old one. */
  Fork(Shell shell, NewClusterOptions options, @Nullable String cluster) {
    this.shell = shell;
    this.options = options;
    this.cluster = cluster;
  }

  /** Forks the whole data of a directory. Fails if any of them is damaged. */
  void createFromWholeData(List<Path> directories) throws IOException {
    List<Survivor> survivors = new ArrayList<>();
    for (Path path : directories) {
      try (OfflineData directory = OfflineData.open(path, new LongSteps(shell::note))) {
        OfflineData.Contents contents = directory.contents();
        OfflineReport.tear(path, contents.log()).ifPresent(shell::note);
        warnIfIncomplete(path, directory, contents);
        survivors.add(
            new Survivor(
                path,
                directory.incarnation().server().cluster(),
                directory.incarnation().epoch(),
                contents.lastTerm(),
                contents.lastIndex()));
      }
    }
    Survivor best = mostAdvanced(survivors, "last entry");
    if (best.index() < 0) {
      throw unusable("the directories have neither a snapshot nor a log");
    }
    String name = clusterName(survivors);
    options.check(name);
    try (OfflineData directory = OfflineData.open(best.directory(), new LongSteps(shell::note))) {
      options.create(shell, RestoreProgress.of(directory.source(options.scratch()), shell), name);
    }
  }

  /** A server would reject such data. But it is consistent, and may be all that is left. */
  private void warnIfIncomplete(Path path, OfflineData directory, OfflineData.Contents contents)
      throws IOException {
    try {
      directory.checkComplete(contents);
    } catch (DataDirectoryException e) {
      shell.note(
          "warning: the data of %s ends before the commit index that its server had recorded, so it lacks acknowledged writes"
              .formatted(path));
    }
  }

  /** Forks the intact part of a directory, and prints what was kept and what was dropped. */
  void createFromIntactParts(List<Path> directories) throws IOException {
    List<Survivor> survivors = new ArrayList<>();
    List<Salvage.Part> parts = new ArrayList<>();
    for (Path path : directories) {
      try (Salvage directory = Salvage.open(path, new LongSteps(shell::note))) {
        Salvage.Part part = directory.findIntact();
        parts.add(part);
        survivors.add(
            new Survivor(
                path, directory.cluster().orElse(null), part.epoch(), part.term(), part.index()));
      }
    }
    Survivor best = mostAdvanced(survivors, "last intact entry");
    for (int i = 0; i < parts.size(); i++) {
      for (String dropped : parts.get(i).dropped()) {
        shell.say(directories.get(i) + ": dropped " + dropped);
      }
    }
    if (best.index() < 0) {
      throw unusable(
          "no directory has an intact snapshot or database, and a log alone is no complete state."
              + " Restore a backup");
    }
    String name = clusterName(survivors);
    options.check(name);
    Salvage.Part part = parts.get(survivors.indexOf(best));
    try (Salvage directory = Salvage.open(best.directory(), new LongSteps(shell::note))) {
      SnapshotSource state = directory.source(part, options.scratch());
      shell.say(
          "Kept the data up to version %s. %s"
              .formatted(
                  state.summary().version(),
                  // A log that is damaged early can be longer than the one that is taken.
                  parts.stream().anyMatch(Salvage.Part::isCut)
                      ? "Any later writes are lost, even if they were acknowledged."
                      : "The files show no later write, but would not show a log that has lost its end."));
      options.create(shell, RestoreProgress.of(state, shell), name);
    }
  }

  /**
   * Returns the survivor with the most up-to-date log, and prints each survivor's last entry. As in
   * an election, the highest last term wins, then the highest index. The whole log counts, because
   * no quorum is left to determine which entries were committed.
   */
  private Survivor mostAdvanced(List<Survivor> survivors, String entry) {
    Survivor best = survivors.get(0);
    for (Survivor survivor : survivors) {
      for (Survivor other : survivors) {
        if (survivor.conflictsWith(other)) {
          throw new CommandException(
              ExitCode.USAGE,
              "%s and %s belong to different clusters or epochs"
                  .formatted(survivor.directory(), other.directory()));
        }
      }
      best = survivor.isAhead(best) ? survivor : best;
    }
    for (Survivor survivor : survivors) {
      shell.say(
          String.format(
              "%s: %s of term %s, index %s%s",
              survivor.directory(),
              entry,
              survivor.term(),
              survivor.index(),
              survivor.equals(best) && best.index() >= 0 ? "; taken" : ""));
    }
    return best;
  }

  /** Returns the name of the new cluster. */
  private String clusterName(List<Survivor> survivors) {
    return cluster != null
        ? cluster
        : survivors.stream()
            .map(Survivor::cluster)
            .filter(Objects::nonNull)
            .findFirst()
            .orElseThrow(() ->
                new CommandException(
                    ExitCode.USAGE,
                    "the identity file is corrupt or missing, so the name of the cluster is"
                        + " unknown: specify it with --cluster"));
  }

  private static CommandException unusable(String reason) {
    return new CommandException(ExitCode.DATA_UNUSABLE, "no cluster was created: " + reason);
  }
}
