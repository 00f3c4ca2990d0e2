package io.ratiskv.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.AppendResult;
import io.ratiskv.client.DeleteResult;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.PutResult;
import io.ratiskv.client.Transaction;
import io.ratiskv.internal.OperatorCalls;
import io.ratiskv.server.monitor.Json;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The commands {@code put}, {@code append}, {@code delete}, {@code increment} and {@code expire}.
 */
public final class WriteCommands {
  private static final String UNLESS_CONDITION =
      "If a condition fails, nothing is written, the key's current version is reported, and the"
          + " exit code is 9.";

  private WriteCommands() {}

  /** The options that make a write conditional. */
  static final class Conditions {
    @Option(
        names = "--if-version",
        paramLabel = "VERSION",
        description = "Only if the key has this version (see 'kv get -v').")
    private @Nullable Long version;

    @Option(names = "--if-absent", description = "Only if the key does not exist.")
    private boolean absent;

    @Option(names = "--if-exists", description = "Only if the key exists.")
    private boolean exists;

    If[] all() {
      return Stream.of(
              version == null ? null : If.version(version),
              absent ? If.absent() : null,
              exists ? If.exists() : null)
          .filter(Objects::nonNull)
          .toArray(If[]::new);
    }
  }

  /** The options and output shared by {@code put} and {@code append}. */
  abstract static class ValueCommand extends DataCommand {
    @Mixin final Conditions conditions = new Conditions();

    @Option(
        names = {"-v", "--verbose"},
        description = "Print the value's new length and version.")
    private boolean verbose;

    @Option(names = "--json", description = "Print a JSON object: key, version and length.")
    boolean json;

    @Parameters(index = "0", paramLabel = "KEY", description = KEY)
    String key = "";

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "VALUE",
        description =
            "At most 1 MiB. If omitted, or - without a preceding --, the value is read from standard input.")
    @Nullable String value;

    byte[] readValue() {
      return ValueArgument.of(value, parsed()).read(shell);
    }

    int report(boolean applied, long version, long length) {
      if (!applied) {
        return conditionFailed(key, version);
      }
      if (json) {
        Json object = new Json().put("key", key).put("version", version).put("length", length);
        shell.say(shell.json(object));
      } else if (verbose || shell.outputIsTerminal()) {
        shell.say(Count.of(length, "byte") + ", version " + version);
      }
      return ExitCode.DONE.number();
    }
  }

  @Command(
      name = "put",
      header = "Sets the value of a key.",
      description = {
        "Prints the value's length and version on a terminal or with -v.",
        UNLESS_CONDITION
      },
      footer = {
        "",
        "Examples:",
        "  kv put greeting hello",
        "  kv put photo < photo.jpg",
        "  kv put seat/12 \"$USER\" --if-absent --ttl 10m",
        "Write -- before a hyphen, and before variables, which may start with one:",
        "  kv put offset -- -5",
        "  kv put --ttl 1h -- \"$key\" \"$value\"",
        "For a list of keys and values, see 'kv import'."
      })
  public static final class PutCommand extends ValueCommand {
    @Option(
        names = "--ttl",
        paramLabel = "TIME",
        converter = DurationConverter.class,
        description =
            "Time to live, such as 10s, 1h30m or 7d; at most 36500d. Default: never expires.")
    private @Nullable Duration ttl;

    @Override
    protected int run(KvClient kv) {
      Expiry expiry = ttl == null ? null : Expiry.after(ttl);
      If[] required = conditions.all();
      byte[] name = key.getBytes(UTF_8);
      byte[] bytes = readValue();
      PutResult result =
          expiry == null ? kv.put(name, bytes, required) : kv.put(name, bytes, expiry, required);
      return report(result.applied(), result.version(), bytes.length);
    }
  }

  @Command(
      name = "append",
      header = "Appends bytes to a key's value.",
      description = {
        "Creates the key if it does not exist. Each append is applied exactly once, even if a"
            + " server fails. The resulting value must not exceed 1 MiB.",
        "Prints the value's new length and version on a terminal or with -v.",
        UNLESS_CONDITION
      },
      footer = {
        "",
        "Examples:",
        "  kv append logins \"$(date) $USER\"$'\\n'",
        "  kv append events --lines < events.log"
      })
  public static final class AppendCommand extends ValueCommand {
    private static final Duration LINES_TIMEOUT = Duration.ofSeconds(60);

    @Option(
        names = "--lines",
        description =
            "Append each line of standard input separately, pipelined but in order, and print the"
                + " number of lines. --timeout then defaults to 60s.")
    private boolean lines;

    @Override
    protected int run(KvClient kv) throws InterruptedException {
      byte[] name = key.getBytes(UTF_8);
      if (!lines) {
        AppendResult result = kv.append(name, readValue(), conditions.all());
        return report(result.applied(), result.version(), result.length());
      }
      if (value != null && !value.equals("-")) {
        throw usage("--lines reads standard input and cannot be combined with VALUE");
      }
      if (conditions.all().length > 0) {
        throw usage("--lines cannot be combined with conditions");
      }
      if (json) {
        throw usage("--lines cannot be combined with --json");
      }
      KvClient patient = kv.withTimeout(client.timeout(LINES_TIMEOUT));
      // More than one second's quota could time out in the client's queue.
      OperatorCalls<KvClient, ?> calls = OperatorCalls.get();
      return new LineAppends(
              line -> patient.async().append(name, line), () -> calls.operationsPerSecond(kv))
          .run(shell);
    }
  }

  @Command(
      name = "delete",
      header = "Deletes a key or a range of keys.",
      description = {
        "Deletes one key. If the key does not exist, the exit code is 1.",
        "With --prefix, --from, --to or --all, deletes all keys in a range and prints their"
            + " number. A range of more than 10,000 keys is not deleted atomically."
      },
      footer = {
        "",
        "Examples:",
        "  kv delete greeting",
        "  kv delete greeting --if-version 17",
        "  kv delete --prefix session/",
        "  kv delete --from log/2025 --to log/2026",
        "Write -- before a variable, which may start with a hyphen:",
        "  kv delete -- \"$key\""
      })
  public static final class DeleteCommand extends DataCommand {
    @Mixin private Conditions conditions = new Conditions();
    @Mixin private Range range = new Range();

    @Option(
        names = "--prefix",
        paramLabel = "PREFIX",
        description = "Delete all keys with this prefix.")
    private @Nullable String prefix;

    @Option(names = "--all", description = "Delete all keys in the cluster.")
    private boolean all;

    @Option(
        names = "--dry-run",
        description = "With a range: only count the keys that would be deleted.")
    private boolean dryRun;

    @Option(names = "--json", description = "With a range: print the number as a JSON object.")
    private boolean json;

    @Parameters(index = "0", arity = "0..1", paramLabel = "KEY", description = KEY)
    private @Nullable String key;

    @Override
    protected int run(KvClient kv) {
      if (Stream.of(key != null, prefix != null, range.isGiven(), all).filter(is -> is).count()
          != 1) {
        throw usage("specify exactly one of: KEY, --prefix, --from/--to, --all");
      }
      If[] required = conditions.all();
      if (key != null) {
        if (dryRun) {
          throw usage("--dry-run applies only to a range, not to a single KEY");
        }
        DeleteResult result = kv.delete(key, required);
        if (result.applied()) {
          return ExitCode.DONE.number();
        }
        return required.length == 0 ? noSuchKey(key) : conditionFailed(key, result.version());
      }
      if (required.length > 0) {
        throw usage("conditions apply only to a single KEY, not to a range");
      }
      return deleteRange(kv, range.with(prefix));
    }

    private int deleteRange(KvClient kv, KeyRange keys) {
      if (dryRun) {
        long count = kv.count(keys);
        shell.say(
            json
                ? new Json().put("wouldDelete", count).toString()
                : Count.of(count, "key") + " would be deleted");
        return ExitCode.DONE.number();
      }
      long deleted = kv.deleteRange(keys);
      shell.say(
          json
              ? new Json().put("deleted", deleted).toString()
              : Count.of(deleted, "key") + " deleted");
      return ExitCode.DONE.number();
    }
  }

  @Command(
      name = "increment",
      header = "Atomically adds to an integer and prints the sum.",
      description =
          "The value must be a 64-bit decimal integer; a missing key is treated as 0. Each"
              + " increment is applied exactly once, even if a server fails.",
      footer = {"", "Examples:", "  kv increment visits", "  kv increment stock/apples -3"})
  public static final class IncrementCommand extends DataCommand {
    @Parameters(index = "0", paramLabel = "KEY", description = KEY)
    private String key = "";

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "DELTA",
        description = "The amount to add; may be negative. Default: 1.")
    private long delta = 1;

    @Override
    protected int run(KvClient kv) {
      shell.say(Long.toString(kv.increment(key, delta)));
      return ExitCode.DONE.number();
    }
  }

  @Command(
      name = "expire",
      header = "Sets or removes a key's time to live (TTL).",
      description = {
        "The key keeps its value and gets a new version, so that watches, 'kv history' and 'kv undo'"
            + " see the change. A later 'kv put' resets the TTL; other writes keep it.",
        "If the key does not exist, the exit code is 1. 'kv get --json' shows the remaining TTL."
      },
      footer = {
        "",
        "Examples:",
        "  kv expire session/7 --ttl 30m",
        "  kv expire session/7 --never"
      })
  public static final class ExpireCommand extends DataCommand {
    @Option(
        names = "--ttl",
        paramLabel = "TIME",
        converter = DurationConverter.class,
        description = "Time to live, such as 10s, 1h30m or 7d; at most 36500d.")
    private @Nullable Duration ttl;

    @Option(names = "--never", description = "Remove the TTL, so that the key never expires.")
    private boolean never;

    @Parameters(index = "0", paramLabel = "KEY", description = KEY)
    private String key = "";

    @Override
    protected int run(KvClient kv) {
      if ((ttl != null) == never) {
        throw usage("specify exactly one of: --ttl, --never");
      }
      Expiry expiry = ttl == null ? Expiry.never() : Expiry.after(ttl);
      // Setting an expiry keeps the version. The empty append changes it.
      Transaction change =
          new Transaction().when(key, If.exists()).append(key, "").expire(key, expiry);
      return kv.commit(change).applied() ? ExitCode.DONE.number() : noSuchKey(key);
    }
  }
}
