package io.ratiskv.cli.data;

import static java.util.Objects.requireNonNull;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Watch;
import io.ratiskv.client.WatchListener;
import io.ratiskv.internal.MustStartInTime;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "watch",
    header = "Prints changes as they happen.",
    description =
        "Prints the current keys as 'kv scan' does, then one line per change: key, tab, new"
            + " value. A line without a tab, or an object without a value, is a deletion; the"
            + " object has \"expired\":true if the key's TTL or lease ran out. Runs until it is interrupted, even across failovers. "
            + PrintingCommand.ESCAPES,
    footer = {"", "Examples:", "  kv watch config/", "  kv watch --json --from a --to b"})
public final class WatchCommand extends PrintingCommand implements WatchListener, MustStartInTime {
  /** Only ever completes exceptionally, because a watch runs until it fails. */
  private final CompletableFuture<Integer> end = new CompletableFuture<>();

  private boolean hasState;

  @Mixin private Range range = new Range();

  @Option(
      names = "--previous",
      description = "With --json: also print previousVersion and previousValue, if any.")
  private boolean previous;

  @Parameters(arity = "0..1", paramLabel = "PREFIX", description = PREFIX)
  private @Nullable String prefix;

  @Override
  protected int run(KvClient kv) throws InterruptedException {
    KeyRange keys = range.with(prefix);
    if (previous && !json) {
      throw usage("--previous needs --json");
    }
    Watch watch = previous ? kv.watchWithPrevious(keys, this) : kv.watch(keys, this);
    try (watch) {
      return end.get();
    } catch (ExecutionException e) {
      throw (RuntimeException) requireNonNull(e.getCause());
    }
  }

  @Override
  public void state(List<Entry> entries) {
    if (hasState) {
      shell.note("changes were missed; the current state of all keys follows");
    }
    hasState = true;
    emit(entries, one -> print(one.key(), one.value(), one.version()));
  }

  @Override
  public void changed(List<Change> changes) {
    emit(changes, this::emit);
  }

  private void emit(Change change) {
    print(
        change.key(),
        change.deleted() ? null : change.value(),
        change.version(),
        object -> {
          if (change.expired()) {
            object.put("expired", true);
          }
          if (previous && change.previous().found()) {
            object.put("previousVersion", change.previous().version());
            object.put("previousValue", change.previous().value());
          }
        });
  }

  private <T> void emit(List<T> items, Consumer<T> each) {
    try {
      items.forEach(each);
      shell.flush();
    } catch (CommandException e) {
      end.completeExceptionally(e);
    }
  }

  @Override
  public void ended(KvException why) {
    end.completeExceptionally(why);
  }
}
