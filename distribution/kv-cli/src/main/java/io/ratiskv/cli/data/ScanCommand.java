package io.ratiskv.cli.data;

import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.JsonLines;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Scan;
import io.ratiskv.server.monitor.Json;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "scan",
    header = "Lists keys and their values.",
    description =
        "Prints one line per key, in key order: key, tab, value. The result is a consistent"
            + " state, whatever its size. "
            + PrintingCommand.ESCAPES
            + " With --json, expiresAfterMillis is the remaining TTL.",
    footer = {
      "",
      "Examples:",
      "  kv scan user/",
      "  kv scan --keys --limit 10",
      "  kv scan --count --from log/2025 --to log/2026",
      "  kv scan --json > everything.json"
    })
public final class ScanCommand extends PrintingCommand {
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

  @Option(names = "--stale", description = PrintingCommand.STALE)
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
      list(kv, scan, entry -> print(entry.key(), value(entry), entry.version()), shell::flush);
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

  /** In a list of keys, a tab separates nothing. */
  @Override
  String keySeparators() {
    return keysOnly ? LINE_BREAKS : super.keySeparators();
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
