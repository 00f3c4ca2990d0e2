package io.ratiskv.cli.diagnose;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Printable;
import io.ratiskv.cli.data.DataCommand;
import io.ratiskv.cli.diagnose.PrefixSizes.Row;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.internal.OperatorCalls;
import io.ratiskv.server.monitor.Json;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "du",
    header = "Shows which prefixes fill the store.",
    description = {
      "Counts the keys and bytes of each sub-prefix in one consistent state, and prints the largest"
          + " first. A sub-prefix ends with '/', '#' or ':'. A key without one has its own row.",
      "",
      "The size is what max-data counts: the key, the value and 100 bytes, and for a TTL or a lease"
          + " the key again and 110 bytes. JSON has it as dataBytes, and the keys and values alone as"
          + " bytes.",
      "",
      "The command needs permission to read the prefix. It transfers the keys, but no values."
          + " Like any scan, it yields to writes on a busy server."
    },
    footer = {"", "Examples:", "  kv du", "  kv du orders/ --depth 2"})
public final class DuCommand extends DataCommand {
  /** A scan fails if the leader changes, but nothing has been printed by then. */
  private static final int ATTEMPTS = 3;

  @Parameters(arity = "0..1", paramLabel = "PREFIX", description = "Only keys with this prefix.")
  private String prefix = "";

  @Option(
      names = "--depth",
      paramLabel = "N",
      description = "The number of parts that a sub-prefix adds to the prefix. Default: 1.")
  private int depth = 1;

  @Mixin private ListOptions list = new ListOptions();

  @Override
  protected int run(KvClient kv) {
    PrefixSizes sizes = scan(kv);
    List<Row> rows = sizes.finish();
    if (list.json) {
      printJson(sizes, rows);
    } else {
      printTable(sizes, rows);
    }
    return ExitCode.DONE.number();
  }

  private PrefixSizes scan(KvClient kv) {
    for (int attempt = 1; ; attempt++) {
      PrefixSizes sizes =
          new PrefixSizes(
              prefix.getBytes(UTF_8).length,
              ListOptions.atLeastOne("--depth", depth),
              list.limit());
      try {
        OperatorCalls.<KvClient, KvAdmin>get().scanSizes(kv, prefix, sizes::add);
        return sizes;
      } catch (UnavailableException e) {
        // The client itself retries until the first key arrives.
        if (attempt == ATTEMPTS || sizes.finish().isEmpty()) {
          throw e;
        }
      }
    }
  }

  private void printTable(PrefixSizes sizes, List<Row> rows) {
    Listing table = new Listing("rrl", "SIZE", "KEYS", "PREFIX");
    rows.forEach(row -> add(table, row.dataBytes(), row.keys(), Formats.key(row.prefix())));
    if (sizes.rows() > rows.size()) {
      add(
          table,
          sizes.dataBytes() - rows.stream().mapToLong(Row::dataBytes).sum(),
          sizes.keys() - rows.stream().mapToLong(Row::keys).sum(),
          "(" + Formats.number(sizes.rows() - rows.size()) + " more not shown; see --limit)");
    }
    add(table, sizes.dataBytes(), sizes.keys(), "(total)");
    table.print(shell);
  }

  private static void add(Listing table, long bytes, long keys, String name) {
    table.add(Formats.size(bytes), Formats.number(keys), name);
  }

  private void printJson(PrefixSizes sizes, List<Row> rows) {
    Json all =
        new Json()
            .put("keys", sizes.keys())
            .put("bytes", sizes.bytes())
            .put("dataBytes", sizes.dataBytes())
            .put("rows", rows.stream().map(DuCommand::json).toList())
            .put("omitted", sizes.rows() - rows.size());
    shell.say(Printable.json(all.toString()));
  }

  private static Json json(Row row) {
    return new Json()
        .put("prefix", row.prefix().toByteArray())
        .put("keys", row.keys())
        .put("bytes", row.bytes())
        .put("dataBytes", row.dataBytes());
  }
}
