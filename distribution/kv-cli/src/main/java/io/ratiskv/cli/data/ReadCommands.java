package io.ratiskv.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.JsonLines;
import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Scan;
import io.ratiskv.client.StaleReads;
import io.ratiskv.client.Watch;
import io.ratiskv.client.WatchListener;
import io.ratiskv.internal.MustStartInTime;
import io.ratiskv.service.monitor.Json;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands {@code get}, {@code scan} and {@code watch}. */
public final class ReadCommands {
  /** Output is flushed periodically, because only a flush detects that the reader has exited. */
  private static final int LINES_BETWEEN_FLUSHES = 1000;

  private static final String STALE =
      "Read from the first endpoint that responds, without a quorum. The data may be out of date;"
          + " that server's store version is printed on standard error.";

  private ReadCommands() {}

  static void putExpiry(Json object, Optional<Duration> ttl) {
    ttl.ifPresent(left -> object.put("expiresAfterMillis", left.toMillis()));
  }

  private static Json object(byte[] key, byte @Nullable [] value, long version) {
    Json object = new Json().put("key", key).put("version", version);
    return value == null ? object : object.put("value", value);
  }

  /** A command that prints keys and values. */
  abstract static class PrintingCommand extends DataCommand {
    @Option(
        names = "--json",
        description =
            "Print one JSON object per line, with key, version and value. A key or value that is not"
                + " UTF-8 is in keyBase64 or valueBase64.")
    boolean json;

    private int printed;
    private boolean hasEscaped;

    /** Replaces these characters with {@code \xNN}, and says so the first time. */
    byte[] escape(byte[] bytes, String separators) {
      ByteArrayOutputStream escaped = new ByteArrayOutputStream(bytes.length);
      for (byte each : bytes) {
        if (separators.indexOf(each) < 0) {
          escaped.write(each);
        } else {
          escaped.writeBytes("\\x%02x".formatted(each).getBytes(UTF_8));
        }
      }
      if (escaped.size() > bytes.length && !hasEscaped) {
        hasEscaped = true;
        shell.note(
            "characters that would split a line or a key are printed as \\xNN; --json keeps them");
      }
      return escaped.toByteArray();
    }

    void noteStale(long storeVersion) {
      shell.flush();
      shell.note("stale read at store version " + storeVersion);
    }

    void print(byte[] key, byte @Nullable [] value, long version) {
      print(key, value, version, object -> {});
    }

    /**
     * Prints one line: a JSON object, or the raw key and value separated by a tab. The caller must
     * flush after the last line.
     *
     * @param value null to print only the key
     * @param more adds further fields to the JSON object
     */
    void print(byte[] key, byte @Nullable [] value, long version, Consumer<Json> more) {
      PrintStream out = shell.out();
      if (json) {
        Json object = object(key, value, version);
        more.accept(object);
        out.writeBytes(shell.json(object).getBytes(UTF_8));
      } else {
        out.writeBytes(key);
        if (value != null) {
          out.write('\t');
          out.writeBytes(value);
        }
      }
      out.write('\n');
      if (++printed % LINES_BETWEEN_FLUSHES == 0) {
        shell.flush();
      }
    }
  }

  @Command(
      name = "get",
      header = "Prints the values of keys.",
      description = {
        "For one key, prints its value unchanged. On a terminal, it adds a newline and shows control characters as \\xNN.",
        "For several keys, reads them atomically and prints one line each: key, tab, value.",
        "The exit code is 1 if a key does not exist. An empty value counts as existing.",
        "With --json, expiresAfterMillis is the remaining TTL."
      },
      footer = {
        "",
        "Examples:",
        "  kv get greeting",
        "  kv get photo > photo.jpg",
        "  kv get lock; [ $? = 1 ] && echo \"the lock is free\"",
        "  kv get --json greeting visits"
      })
  public static final class GetCommand extends PrintingCommand {
    @Option(
        names = {"-v", "--verbose"},
        description = "Print the value's length and version on standard error.")
    private boolean verbose;

    @Option(names = "--stale", description = STALE)
    private boolean stale;

    @Parameters(arity = "1..*", paramLabel = "KEY", description = KEY)
    private List<String> keys = List.of();

    @Override
    protected int run(KvClient kv) {
      List<GetResult> results = read(kv);
      int exitCode = ExitCode.DONE.number();
      for (int i = 0; i < keys.size(); i++) {
        if (results.get(i).found()) {
          print(keys.get(i), results.get(i));
        } else {
          exitCode = noSuchKey(keys.get(i));
        }
      }
      shell.flush();
      return exitCode;
    }

    private List<GetResult> read(KvClient kv) {
      if (!stale) {
        return keys.size() == 1 ? List.of(kv.get(keys.get(0))) : kv.getAll(keys);
      }
      if (keys.size() > 1) {
        throw usage(
            "--stale reads one key, got " + keys.size() + "; use 'kv scan --stale' for more");
      }
      StaleReads.Result result = kv.stale().get(keys.get(0));
      noteStale(result.storeVersion());
      return List.of(result.value());
    }

    private void print(String key, GetResult result) {
      byte[] value = result.value();
      if (json || keys.size() > 1) {
        print(
            key.getBytes(UTF_8),
            value,
            result.version(),
            object -> putExpiry(object, stale ? Optional.empty() : result.expiresAfter()));
      } else {
        shell.out().writeBytes(value);
        if (shell.outputIsTerminal() && (value.length == 0 || value[value.length - 1] != '\n')) {
          shell.out().println();
        }
      }
      if (verbose) {
        shell.flush();
        shell.note(Count.of(value.length, "byte") + ", version " + result.version());
      }
    }
  }

  @Command(
      name = "scan",
      header = "Lists keys and their values.",
      description =
          "Prints one line per key, in key order: key, tab, value. The result is a consistent"
              + " state, whatever its size. If keys or values may have line breaks or tabs, use --json;"
              + " its expiresAfterMillis is the remaining TTL.",
      footer = {
        "",
        "Examples:",
        "  kv scan user/",
        "  kv scan --keys --limit 10",
        "  kv scan --count --from log/2025 --to log/2026",
        "  kv scan --json > everything.json"
      })
  public static final class ScanCommand extends PrintingCommand {
    @Mixin private Range range = new Range();

    @Option(
        names = "--keys",
        description = "Print only the keys. Line breaks in them are printed as \\xNN.")
    private boolean keysOnly;

    @Option(names = "--count", description = "Print only the number of keys.")
    private boolean count;

    @Option(
        names = "--limit",
        paramLabel = "NUMBER",
        description = "Print at most this many keys; at least 1. Default: no limit.")
    private @Nullable Long limit;

    @Option(names = "--descending", description = "Start with the last key.")
    private boolean descending;

    @Option(names = "--stale", description = STALE)
    private boolean stale;

    @Parameters(arity = "0..1", paramLabel = "PREFIX", description = PREFIX)
    private @Nullable String prefix;

    @Override
    protected int run() {
      return run(json && !count ? JsonLines.prepare(shell, this::connect) : connect());
    }

    @Override
    protected int run(KvClient kv) {
      KeyRange keys = range.with(prefix);
      if (count && limit != null) {
        throw usage("--count cannot be combined with --limit");
      }
      if (count && stale) {
        LongAdder found = new LongAdder();
        noteStale(kv.stale().scan(Scan.of(keys).keysOnly(), entry -> found.increment()));
        shell.say(found.toString());
        return ExitCode.DONE.number();
      }
      if (count) {
        shell.say(Long.toString(kv.count(keys)));
        return ExitCode.DONE.number();
      }
      Scan scan = limit == null ? Scan.of(keys) : Scan.of(keys).limit(limit);
      scan = descending ? scan.descending() : scan;
      scan = keysOnly ? scan.keysOnly() : scan;
      if (!json) {
        list(kv, scan, entry -> print(key(entry), value(entry), entry.version()), shell::flush);
        return ExitCode.DONE.number();
      }
      try (JsonLines lines = new JsonLines(shell)) {
        list(kv, scan, entry -> lines.add(line(entry)), lines::finish);
      }
      return ExitCode.DONE.number();
    }

    private void list(KvClient kv, Scan scan, Consumer<Entry> each, Runnable finish) {
      if (stale) {
        long storeVersion = kv.stale().scan(scan, each);
        finish.run();
        noteStale(storeVersion);
      } else {
        try (Stream<Entry> entries = kv.scan(scan)) {
          entries.forEach(each);
        }
        finish.run();
      }
    }

    /** A script acts on each line of a list of keys, so no line may be a part of a key. */
    private byte[] key(Entry entry) {
      return keysOnly ? escape(entry.key(), "\r\n") : entry.key();
    }

    private byte @Nullable [] value(Entry entry) {
      return keysOnly ? null : entry.value();
    }

    private Json line(Entry entry) {
      Json line = object(entry.key(), value(entry), entry.version());
      putExpiry(line, entry.expiresAfter());
      return line;
    }
  }

  @Command(
      name = "watch",
      header = "Prints changes as they happen.",
      description =
          "Prints the current keys as 'kv scan' does, then one line per change: key, tab, new"
              + " value. A line without a tab, or an object without a value, is a deletion; the"
              + " object has \"expired\":true if the key's TTL or lease ran out. Runs until it is interrupted, even across failovers."
              + " Line breaks, and tabs in keys, are printed as \\xNN; --json keeps them.",
      footer = {"", "Examples:", "  kv watch config/", "  kv watch --json --from a --to b"})
  public static final class WatchCommand extends PrintingCommand
      implements WatchListener, MustStartInTime {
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

    /** Keeps each change on one line, because a line without a tab would be read as a deletion. */
    @Override
    void print(byte[] key, byte @Nullable [] value, long version, Consumer<Json> more) {
      if (json) {
        super.print(key, value, version, more);
      } else {
        super.print(
            escape(key, "\t\r\n"), value == null ? null : escape(value, "\r\n"), version, more);
      }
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
}
