package io.ratiskv.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.backup.PastStates;
import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.data.DataCommand;
import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.service.monitor.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code export}. */
@Command(
    name = "export",
    header = "Writes keys, values and TTLs to standard output as JSON Lines.",
    description = {
      "The export is a consistent state. Each line has key and value (keyBase64 or valueBase64"
          + " if not UTF-8), and expiresAfterMillis if the key expires.",
      "'kv import' reads the format. If the exit code is not 0, the output is incomplete."
    },
    footer = {
      "",
      "Examples:",
      "  kv export > all.jsonl",
      "  kv export config/ | gzip > config.jsonl.gz"
    })
public final class ExportCommand extends DataCommand {
  /** Entries are printed in groups, which bounds the memory and detects a closed output. */
  private static final int GROUP_KEYS = 200;

  private static final int GROUP_BYTES = 1 << 20;

  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Export only the keys with this prefix.")
  private String prefix = "";

  @Option(
      names = "--backup",
      paramLabel = "PATH",
      description = "Export from a backup file or a continuous backup instead of the cluster.")
  private @Nullable Path backup;

  @Mixin private PastStates past = new PastStates();

  @Override
  protected int run() throws IOException, InterruptedException {
    if (backup == null) {
      past.checkNoPoint("a running cluster");
      return super.run();
    }
    Progress progress = progress();
    past.read(
        backup,
        prefix,
        shell,
        (key, value, ttl) -> {
          print(key, value, ttl);
          progress.add(1);
          if (progress.count() % GROUP_KEYS == 0) {
            shell.flush();
          }
        });
    shell.flush();
    return done(progress);
  }

  private Progress progress() {
    return new Progress(shell, keys -> "exported " + keys + " keys so far");
  }

  private int done(Progress progress) {
    shell.note("exported " + Count.of(progress.count(), "key"));
    return ExitCode.DONE.number();
  }

  @Override
  protected int run(KvClient kv) {
    Progress progress = progress();
    try (Stream<Entry> scan =
        kv.scan(prefix.isEmpty() ? KeyRange.all() : KeyRange.prefix(prefix))) {
      for (Iterator<Entry> entries = scan.iterator(); entries.hasNext(); ) {
        List<Entry> group = nextGroup(entries);
        List<Optional<Duration>> ttls = ttls(kv, group);
        for (int i = 0; i < group.size(); i++) {
          print(group.get(i).key(), group.get(i).value(), ttls.get(i));
        }
        shell.flush();
        progress.add(group.size());
      }
    }
    return done(progress);
  }

  private static List<Entry> nextGroup(Iterator<Entry> entries) {
    List<Entry> group = new ArrayList<>();
    long bytes = 0;
    while (group.size() < GROUP_KEYS && bytes < GROUP_BYTES && entries.hasNext()) {
      Entry entry = entries.next();
      group.add(entry);
      bytes += entry.value().length;
    }
    return group;
  }

  /**
   * Returns the TTL of each entry. Servers before release 0.3.0 omit TTLs from scans, so for them
   * the keys are read again.
   */
  private static List<Optional<Duration>> ttls(KvClient kv, List<Entry> group) {
    return group.get(0).isExpiryKnown()
        ? group.stream().map(Entry::expiresAfter).toList()
        : kv.getAllBinary(group.stream().map(Entry::key).toList()).stream()
            .map(ExportCommand::ttl)
            .toList();
  }

  /**
   * Returns the key's TTL. A key that has disappeared since the scan started gets 1 ms, so that an
   * import does not make it permanent.
   */
  private static Optional<Duration> ttl(GetResult now) {
    return now.found() ? now.expiresAfter() : Optional.of(Duration.ofMillis(1));
  }

  private void print(byte[] key, byte[] value, Optional<Duration> ttl) {
    Json line = new Json().put("key", key).put("value", value);
    ttl.ifPresent(left -> line.put("expiresAfterMillis", left.toMillis()));
    shell.out().writeBytes((shell.json(line) + "\n").getBytes(UTF_8));
  }
}
