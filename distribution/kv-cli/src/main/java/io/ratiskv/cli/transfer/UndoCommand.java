package io.ratiskv.cli.transfer;

import io.ratiskv.cli.connection.ClientOptions;
import io.ratiskv.cli.connection.LeaderCalls;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Printable;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.transfer.UndoPass.Verdict;
import io.ratiskv.cli.transfer.UndoPlan.Target;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code undo}. */
@Command(
    name = "undo",
    header = "Reverses changes that 'kv history --json' printed.",
    description = {
      "Each key gets back the value and the TTL that it had before its first change in the file."
          + " Every write is conditional, so a later write is never overwritten. Keys with a lease"
          + " are skipped.",
      "If any key has changed since, the command lists those keys, changes nothing and exits with"
          + " 9. An undo is not atomic, but running it again finishes it."
    },
    footer = {
      "",
      "Examples:",
      "  kv undo damage.jsonl --dry-run",
      "  grep prices/ damage.jsonl | kv undo - --skip-changed"
    })
public final class UndoCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Shell shell;

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description = "The changes. Default, or with -: standard input.")
  private Path path = Path.of("-");

  @Option(
      names = "--skip-changed",
      description = "Leave the keys that have changed since as they are, and restore the others.")
  private boolean skipsChanged;

  @Option(names = "--dry-run", description = "Only report what would be done.")
  private boolean dryRun;

  @Mixin private ClientOptions client = new ClientOptions();

  public UndoCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    boolean isInput = path.toString().equals("-");
    String name = isInput ? "standard input" : path.toString();
    if (isInput && shell.inputIsTerminal()) {
      throw rejected("specify a file, or pipe the output of 'kv history --json'", null);
    }
    // The lines are read several times, so a private copy keeps them from changing.
    try (InputStream file = isInput ? null : Files.newInputStream(path);
        TemporaryCopy copy = TemporaryCopy.of(file == null ? shell.in() : file)) {
      Progress progress = new Progress(shell, lines -> "validated " + lines + " lines so far");
      return undo(UndoPlan.of(text(copy.path(), name), progress), name).number();
    } catch (BadFileException e) {
      throw rejected(name + ", " + e.getMessage(), e);
    } catch (NoSuchFileException e) {
      throw rejected("no such file: " + e.getFile(), e);
    } catch (IOException e) {
      throw rejected("cannot read " + name + ": " + e, e);
    } catch (OutOfMemoryError e) {
      throw new CommandException(
          ExitCode.UNKNOWN,
          "the keys do not fit in a heap of %d MiB. Set -Xmx in KV_JAVA_OPTS, and run the undo again"
              .formatted(Runtime.getRuntime().maxMemory() >> 20),
          e);
    }
  }

  private static TextFile text(Path file, String name) throws IOException {
    try {
      return TextFile.of(file, null);
    } catch (BadFileException e) {
      // The rest of the message is advice for an import.
      String cause = String.valueOf(e.getMessage()).replaceFirst("\\. .*", "");
      throw rejected(name + ", " + cause + ". Save the output of 'kv history --json' as UTF-8", e);
    }
  }

  private static CommandException rejected(String message, @Nullable Exception cause) {
    return new CommandException(ExitCode.USAGE, message + ". Nothing was changed", cause);
  }

  private ExitCode undo(UndoPlan plan, String name) throws IOException {
    if (plan.keys() == 0) {
      shell.note("warning: " + name + " has no changes");
      return ExitCode.DONE;
    }
    try (KvClient kv = client.builder(TIMEOUT).rejectClusterReset(true).build()) {
      checkEpoch(plan);
      UndoPass check = new UndoPass(kv, false, progress("checked", plan), this::list);
      run(check, plan);
      boolean isBlocked = check.count(Verdict.CHANGED) > 0 && !skipsChanged;
      if (dryRun || isBlocked) {
        shell.say(summary(check, isBlocked && !dryRun ? "could be restored" : "would be restored"));
        if (isBlocked) {
          shell.note("nothing was changed: --skip-changed restores the keys that have not changed");
        }
        return isBlocked && !dryRun ? ExitCode.CONDITION_FAILED : ExitCode.DONE;
      }
      // The client is connected now, and stays with its epoch.
      checkEpoch(plan);
      UndoPass write = new UndoPass(kv, true, progress("finished", plan), this::changedMeanwhile);
      run(write, plan);
      shell.say(summary(write, "restored"));
      return ExitCode.DONE;
    }
  }

  private Progress progress(String done, UndoPlan plan) {
    return new Progress(shell, keys -> done + " " + keys + " of " + plan.keys() + " keys");
  }

  private void checkEpoch(UndoPlan plan) {
    try (LeaderCalls leader =
        new LeaderCalls(client.endpoints(), client.timeout(TIMEOUT), client.connection().tls())) {
      String epoch =
          Long.toUnsignedString(leader.call((admin, endpoint) -> admin.status(endpoint)).epoch());
      if (!epoch.equals(plan.epoch())) {
        throw rejected(
            "the changes are from another cluster, or from before a restore: their epoch is %.40s, but the cluster's is %s"
                .formatted(plan.epoch(), epoch),
            null);
      }
    }
  }

  private static void run(UndoPass pass, UndoPlan plan) throws IOException {
    try {
      pass.run(plan);
    } catch (KvException e) {
      throw stopped(pass, CommandException.reason(e), e);
    } catch (ChangedMeanwhile e) {
      throw stopped(pass, String.valueOf(e.getMessage()), e);
    }
  }

  private static CommandException stopped(UndoPass pass, String reason, Exception cause) {
    return pass.mayHaveWritten()
        ? new CommandException(
            ExitCode.UNKNOWN,
            "the undo stopped after restoring %s, and can be run again: %s"
                .formatted(Count.of(pass.count(Verdict.RESTORE), "key"), reason),
            cause)
        : new CommandException(ExitCode.NOT_APPLIED, reason + ". Nothing was changed", cause);
  }

  private void list(Target target, GetResult current) {
    String how = current.found() ? "now has version " + current.version() : "now deleted";
    if (target.expectedVersion() == UndoPlan.NO_VERSION) {
      how = "a change between two of its lines is not in the file";
    }
    shell.out().println("changed since: " + Printable.of(target.first().key()) + "  (" + how + ")");
  }

  private void changedMeanwhile(Target target, GetResult current) {
    if (!skipsChanged) {
      throw new ChangedMeanwhile(Row.describe(target.first().key()) + " changed during the undo");
    }
  }

  private static final class ChangedMeanwhile extends RuntimeException {
    private static final long serialVersionUID = 1;

    ChangedMeanwhile(String message) {
      super(message);
    }
  }

  private static String summary(UndoPass pass, String restored) {
    return Count.of(pass.count(Verdict.RESTORE), "key")
        + " "
        + restored
        + part(pass.count(Verdict.DONE), "already as before")
        + part(pass.count(Verdict.EXPIRED), "expired and not revived")
        + part(pass.count(Verdict.CHANGED), "changed since")
        + part(pass.count(Verdict.LEASED), "with a lease");
  }

  private static String part(long keys, String text) {
    return keys == 0 ? "" : ", " + keys + " " + text;
  }
}
