package io.ratiskv.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.JsonLines;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.continuous.History;
import io.ratiskv.cli.continuous.PastChange;
import io.ratiskv.cli.continuous.Point;
import io.ratiskv.cli.continuous.PointException;
import io.ratiskv.cli.continuous.ReplayOptions;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code history}. */
@Command(
    name = "history",
    header = "Shows who changed which keys, from a continuous backup.",
    description = {
      "Prints each change in order, with its version, time, principal, values and session. It reads"
          + " only the directory, so no access rule applies.",
      "A POINT is a version, a time with an offset or UTC, a Unix time such as @1777896180, or a"
          + " duration such as 10m for ten minutes ago. If the log has a gap or a torn record between the points,"
          + " the command prints all other changes and exits with 7."
    },
    footer = {
      "",
      "Examples:",
      "  kv history /backups/kv users/ --since 2026-05-04T14:00+02:00",
      "  kv history /backups/kv --since 88213 --by client/billing --json"
    })
public final class HistoryCommand implements Callable<Integer> {
  /** Flushing also detects a closed output. */
  private static final int FLUSH_BYTES = 1 << 16;

  private final Shell shell;

  @Parameters(index = "0", paramLabel = "DIR", description = "The continuous backup.")
  private Path directory = Path.of("");

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Only keys with this prefix.")
  private String prefix = "";

  @Option(
      names = "--since",
      paramLabel = "POINT",
      converter = Point.Converter.class,
      description = "The first point, inclusive. Default: the oldest full backup.")
  private @Nullable Point since;

  @Option(
      names = "--until",
      paramLabel = "POINT",
      converter = Point.Converter.class,
      description = "The last point, inclusive. Default: the end of the log.")
  private @Nullable Point until;

  @Option(
      names = "--by",
      paramLabel = "WHO",
      description =
          "Only the changes of a principal, such as client/billing, or a session number,"
              + " and the expiry of the values that they wrote, unless another client caused it.")
  private @Nullable String by;

  @Option(
      names = "--json",
      description =
          "Print JSON Lines, which 'kv undo' reads. They appear once the log is read to its end,"
              + " because they mark later writes.")
  private boolean json;

  @Option(
      names = "--compact",
      description = "Like --json, but print only the appended bytes of an append, not both values.")
  private boolean compact;

  @Mixin private ReplayOptions replay = new ReplayOptions();

  private long selected;
  private long unflushedBytes;

  public HistoryCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    if (since != null
        && until != null
        && since.isTime() == until.isTime()
        && since.number() > until.number()) {
      throw new CommandException(
          ExitCode.USAGE, "--since is " + since + ", which is after --until, " + until);
    }
    AuthorFilter author = by == null ? null : new AuthorFilter(by);
    History.Result result = json || compact ? printJson(author) : replay(author, null);
    shell.flush();
    if (selected == 0) {
      shell.note("no change matches");
    }
    if (result.logEnd() != null) {
      shell.note("the log ends at " + result.logEnd());
    }
    result.gaps().forEach(gap -> shell.note("error: the history is incomplete: " + gap));
    return (result.gaps().isEmpty() ? ExitCode.DONE : ExitCode.DATA_UNUSABLE).number();
  }

  private History.Result printJson(@Nullable AuthorFilter author) {
    try (JsonLines output = new JsonLines(shell);
        HeldLines held = new HeldLines(author)) {
      History.Result result;
      try {
        result = replay(author, held);
      } catch (CommandException e) {
        // The lines before a corrupt record are valid.
        if (selected > 0 && e.getCause() instanceof PointException) {
          held.release(output);
        }
        throw e;
      }
      held.release(output);
      return result;
    }
  }

  private History.Result replay(@Nullable AuthorFilter author, @Nullable HeldLines held) {
    return OfflineReport.run(
        "the history is incomplete",
        () ->
            new History(
                    PastStates.open(directory),
                    PastStates.keys(prefix),
                    since,
                    until,
                    change -> take(change, author, held),
                    shell::note)
                .onExpirySet(author)
                .withSequel(held)
                .run(replay.storage(), new LongSteps(shell::note)));
  }

  private void take(PastChange change, @Nullable AuthorFilter author, @Nullable HeldLines held) {
    boolean isSelected = author == null || author.selects(change);
    selected += isSelected ? 1 : 0;
    if (held == null) {
      if (isSelected) {
        print((HistoryLines.text(change) + "\n").getBytes(UTF_8));
      }
    } else if (isSelected) {
      held.add(change, HistoryLines.json(change, compact));
    } else {
      held.omit(change);
    }
  }

  private void print(byte[] line) {
    shell.out().writeBytes(line);
    unflushedBytes += line.length;
    if (unflushedBytes >= FLUSH_BYTES) {
      unflushedBytes = 0;
      shell.flush();
    }
  }
}
