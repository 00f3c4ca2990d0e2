package io.ratiskv.cli.backup;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.continuous.PointException;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.ratis.storage.OfflineData;
import io.ratiskv.ratis.storage.RaftDirectory;
import io.ratiskv.ratis.storage.RaftLog;
import io.ratiskv.server.monitor.Json;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Formats descriptions of backups and data directories, and of errors in reading them. */
final class OfflineReport {
  private OfflineReport() {}

  /** Reads a backup or a data directory. */
  interface Work<T> {
    T run() throws IOException;
  }

  /**
   * Runs work that may replay a log, and converts its failure to a {@link CommandException}.
   *
   * @param what the start of the message
   */
  static <T> T run(String what, Work<T> work) {
    try {
      return work.run();
    } catch (IOException e) {
      throw failure(what, e);
    } catch (StorageException e) {
      ExitCode code = e.isCorruption() ? ExitCode.DATA_UNUSABLE : ExitCode.NOT_APPLIED;
      throw new CommandException(code, what + ": " + e.getMessage(), e);
    } catch (OutOfMemoryError e) {
      throw outOfMemory(what, e);
    }
  }

  /**
   * Returns the exception for an offline command that failed without changing anything.
   *
   * @param what the start of the message, such as "nothing was restored" or a file name
   */
  static CommandException failure(String what, IOException cause) {
    String words = words(cause);
    ExitCode code = ExitCode.NOT_APPLIED;
    if (cause instanceof CorruptSnapshotException
        || cause instanceof DataDirectoryException
        || cause instanceof PointException
        || cause instanceof DamagedSnapshotsException) {
      code = ExitCode.DATA_UNUSABLE;
    } else if (cause instanceof FileAlreadyExistsException
        || cause instanceof NoSuchFileException) {
      code = ExitCode.USAGE;
    }
    return new CommandException(code, words.startsWith(what) ? words : what + ": " + words, cause);
  }

  /**
   * Returns the exception for a command that ran out of heap. Replaying a server's log needs as
   * much heap as the server.
   */
  static CommandException outOfMemory(String what, OutOfMemoryError cause) {
    return new CommandException(
        ExitCode.NOT_APPLIED,
        String.format(
            "%s: the data does not fit in a heap of %s MiB. Set -Xmx in KV_JAVA_OPTS as for the"
                + " server",
            what, Runtime.getRuntime().maxMemory() >> 20),
        cause);
  }

  /** Describes an I/O error. The message of a file system exception is often only the file name. */
  private static String words(IOException cause) {
    if (cause instanceof NoSuchFileException missing && missing.getReason() == null) {
      return "there is no file " + missing.getFile();
    }
    return cause instanceof FileSystemException file && file.getReason() == null
        ? cause.toString()
        : String.valueOf(cause.getMessage());
  }

  static String words(SnapshotSummary summary) {
    return String.format(
        "term %s, index %s; %s keys, %s bytes, %s sessions; epoch %s, digest %016x",
        summary.term(),
        summary.index(),
        summary.keys(),
        summary.bytes(),
        summary.sessions(),
        Long.toUnsignedString(summary.epoch()),
        summary.digest().digest());
  }

  static Json json(Path path, SnapshotSummary summary) {
    return new Json()
        .put("path", path.toString())
        .put("term", summary.term())
        .put("index", summary.index())
        .put("keys", summary.keys())
        .put("bytes", summary.bytes())
        .put("sessions", summary.sessions())
        .put("epoch", summary.epoch())
        .put("digest", String.format("%016x", summary.digest().digest()));
  }

  /** Describes a data directory as one JSON object. */
  static Json json(Path typed, OfflineData directory, OfflineData.Contents contents) {
    RaftLog log = contents.log();
    return new Json()
        .put("path", typed.toString())
        .put("server", directory.incarnation().server().server())
        .put("cluster", directory.incarnation().server().cluster())
        .put("epoch", directory.incarnation().epoch())
        .put("lastTerm", contents.lastTerm())
        .put("lastIndex", contents.lastIndex())
        .put("members", String.join(",", contents.members()))
        .put("logFiles", log.segments())
        .put("logEntries", log.entries())
        .put("tornBytes", log.tornBytes())
        .put("snapshots", contents.snapshots().stream().map(OfflineReport::json).toList());
  }

  private static Json json(OfflineData.Snapshot snapshot) {
    SnapshotSummary summary = snapshot.summary();
    return summary == null
        ? new Json().put("path", snapshot.file().toString()).put("fault", snapshot.fault())
        : json(snapshot.file(), summary);
  }

  /**
   * Describes a data directory in several lines of text.
   *
   * @param typed the path as the user typed it
   */
  static String words(Path typed, OfflineData directory, OfflineData.Contents contents) {
    List<String> lines = new ArrayList<>();
    lines.add(typed + ": " + directory.incarnation().server());
    lines.add("  epoch       " + Long.toUnsignedString(directory.incarnation().epoch()));
    RaftDirectory.Vote vote = contents.vote();
    if (!directory.incarnation().ran() && vote == null) {
      lines.add("  it has never run");
      return String.join("\n", lines);
    }
    lines.add("  last entry  term " + contents.lastTerm() + ", index " + contents.lastIndex());
    if (vote != null) {
      String votedFor = vote.votedFor().isEmpty() ? "nobody" : vote.votedFor();
      lines.add("  vote        term " + vote.term() + ", for " + votedFor);
    }
    String members = String.join(",", contents.members());
    lines.add("  members     " + (members.isEmpty() ? "as the servers were started" : members));
    lines.add("  log         " + words(contents.log()));
    for (OfflineData.Snapshot snapshot : contents.snapshots()) {
      SnapshotSummary summary = snapshot.summary();
      lines.add(
          "  snapshot    "
              + (summary == null
                  ? "DAMAGED: " + snapshot.fault()
                  : snapshot.file().getFileName() + ": " + words(summary)));
    }
    return String.join("\n", lines);
  }

  /** Describes the torn write at the end of a directory's log; empty if there is none. */
  static Optional<String> tear(Path typed, RaftLog log) {
    return log.tornBytes() == 0
        ? Optional.empty()
        : Optional.of(
            "%s: ignoring the last %s bytes of the log, which look like a write that a crash has torn"
                .formatted(typed, log.tornBytes()));
  }

  private static String words(RaftLog log) {
    String entries =
        log.entries() == 0
            ? "no entries"
            : String.format(
                "entries %s to %s, the last of term %s",
                log.firstIndex(), log.lastIndex(), log.lastTerm());
    String torn =
        log.tornBytes() == 0
            ? ""
            : "; "
                + log.tornBytes()
                + " bytes of an incomplete entry, which a start removes unless it was recorded as committed";
    return entries + ", in " + Count.of(log.segments(), "file") + torn;
  }
}
