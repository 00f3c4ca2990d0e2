package io.ratiskv.cli.undo;

import io.ratiskv.cli.connection.ClientOptions;
import io.ratiskv.cli.connection.LeaderCalls;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.transfer.BadFileException;
import io.ratiskv.cli.transfer.ImportFile;
import io.ratiskv.cli.transfer.Progress;
import io.ratiskv.cli.transfer.Row;
import io.ratiskv.cli.transfer.TemporaryFileException;
import io.ratiskv.cli.undo.KeyStates.State;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Outcome;
import io.ratiskv.internal.OperatorCalls;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.concurrent.Callable;
import java.util.function.IntConsumer;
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
          + " Every write is conditional on the key's version. Keys with a lease are skipped.",
      "If any key has changed since, the command lists those keys, changes nothing and exits with"
          + " 9. That includes a key that was put back to its earlier value, one that was created and"
          + " deleted again, and one whose TTL was changed. Save the lines just before the undo, because"
          + " only they show a change of a TTL.",
      "A large undo is not atomic. Every undo records its progress, so running it again with the same"
          + " lines finishes it, and restores no key twice."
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
      description =
          "Leave the keys that have changed since as they are, and restore the others."
              + " Names each transaction that is restored only in part.")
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
    Progress progress = new Progress(shell, lines -> "validated " + lines + " lines so far");
    try (EarlierValues values = new EarlierValues();
        InputStream file = isInput ? null : Files.newInputStream(path);
        Reader text = ImportFile.openOnce(file == null ? shell.in() : file)) {
      return undo(new UndoPlan(text, values, progress), name).number();
    } catch (TemporaryFileException e) {
      throw rejected(String.valueOf(e.getMessage()), e);
    } catch (BadFileException e) {
      throw rejected(name + ", " + e.getMessage(), e);
    } catch (CharacterCodingException e) {
      throw rejected(
          name + " is not valid text. Save the output of 'kv history --json' as UTF-8", e);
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

  private static CommandException rejected(String message, @Nullable Exception cause) {
    return new CommandException(ExitCode.USAGE, message + ". Nothing was changed", cause);
  }

  private ExitCode undo(UndoPlan plan, String name) {
    if (plan.appends() > 0) {
      shell.note(
          "warning: the undo leaves %s in place, because readers of the log may have acted already. Append corrections instead"
              .formatted(Count.of(plan.appends(), "appended item")));
    }
    if (plan.keys() == 0) {
      shell.note("warning: " + name + " has no changes" + (plan.appends() > 0 ? " to undo" : ""));
      return ExitCode.DONE;
    }
    UndoSteps steps = new UndoSteps(plan);
    try (KvClient opened = client.builder(TIMEOUT).rejectClusterReset(true).build()) {
      checkEpoch(plan);
      Duration timeout = client.timeout(TIMEOUT).plus(rateLimitDelay(opened, plan));
      KvClient kv = opened.withTimeout(timeout);
      KeyStates states = new KeyStates(kv, plan, new RecentChanges(shell, kv, timeout));
      try (UndoRecord record = new UndoRecord(shell, kv, plan, steps)) {
        return restore(plan, steps, states, record, timeout);
      } catch (KvException | UndoStoppedException | TemporaryFileException e) {
        throw stopped(states.count(State.RESTORED), e);
      }
    }
  }

  /**
   * Returns how long the caller's rate limit can delay the call after a commit. Smaller commits
   * would split the steps, which must be atomic.
   */
  private static Duration rateLimitDelay(KvClient kv, UndoPlan plan) {
    try {
      var _ = kv.get(plan.name(0)); // A response tells the client its rate limit.
    } catch (KvException e) {
      throw stopped(0, e);
    }
    return Duration.ofMillis(
        1000L * UndoSteps.MAX_PARTS / OperatorCalls.get().operationsPerSecond(kv));
  }

  private ExitCode restore(
      UndoPlan plan, UndoSteps steps, KeyStates states, UndoRecord record, Duration timeout) {
    boolean isUnchanged = states.check(steps, record, progress("checked", plan.keys()));
    UndoReport report = new UndoReport(shell, plan, states, new HashSet<>());
    report.listChanged();
    if (!isUnchanged && !skipsChanged) {
      report.summarize(dryRun ? "would be restored" : "could be restored");
      shell.note("nothing was changed: --skip-changed restores the keys that have not changed");
      return dryRun ? ExitCode.DONE : ExitCode.CONDITION_FAILED;
    }
    // Before the writes, because a run after an interruption may no longer see the reason.
    report.namePartialTransactions(dryRun ? "would be restored" : "is restored");
    if (dryRun) {
      report.summarize("would be restored");
      return ExitCode.DONE;
    }
    // The client is connected now, and stays with its epoch.
    checkEpoch(plan);
    IntConsumer onChanged =
        key -> {
          if (!skipsChanged) {
            throw new UndoStoppedException(
                Row.describe(plan.name(key)) + " changed during the undo");
          }
          report.list(key);
        };
    IntConsumer progress = progress("finished", states.count(State.DAMAGED));
    new UndoPass(timeout, plan, steps, states, record, progress, onChanged).run();
    report.namePartialTransactions("is restored");
    report.summarize("restored");
    return ExitCode.DONE;
  }

  private static CommandException stopped(long restored, RuntimeException e) {
    String reason = e instanceof KvException call ? CommandException.reason(call) : e.getMessage();
    boolean isUnknown = e instanceof KvException call && call.outcome() != Outcome.NOT_APPLIED;
    String stopped = "the undo stopped after restoring " + Count.of(restored, "key");
    return restored > 0 || isUnknown
        ? new CommandException(ExitCode.UNKNOWN, stopped + ", and can be run again: " + reason, e)
        : new CommandException(ExitCode.NOT_APPLIED, reason + ". Nothing was changed", e);
  }

  private IntConsumer progress(String done, long all) {
    return new Progress(shell, keys -> done + " " + keys + " of " + all + " keys")::add;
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
}
