package io.ratiskv.cli.diagnose;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.protocol.v1.ClientGroup;
import io.ratiskv.protocol.v1.ClientInfo;
import io.ratiskv.protocol.v1.DiagnosticsGrpc;
import io.ratiskv.protocol.v1.LoadReport;
import io.ratiskv.protocol.v1.SampleLoadRequest;
import io.ratiskv.server.monitor.Json;
import io.ratiskv.service.diagnostics.DiagnosticsHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "top",
    header = "Shows which clients, prefixes and keys cause the load.",
    description = {
      "Observes the leader for some time, and prints the busiest of each. Every key that a get, a"
          + " scan or a watch returns is a read. A write counts whether or not it is applied. A"
          + " failed condition counts for the key that it tested. The keys of a scan count only for their prefixes, and the values that a transaction reads add no bytes.",
      "",
      "A count of a range is one read, and the keys that it visits appear as COUNTED. Rows are"
          + " ordered by their share of the keys or of the bytes, whichever is larger. "
          + LeaderReport.GROUPS,
      "",
      "The counts of clients are exact. Under load, those of prefixes and keys are estimated from"
          + " a random sample, and rare ones are left out. If the leader changes, the command starts"
          + " again. It does not see stale reads at followers, and only one can run at a time. "
          + LeaderReport.NEEDS
    },
    footer = {"", "Example:", "  kv top --time 10s --limit 5"})
public final class TopCommand extends LeaderReport<LoadReport> {
  @Option(
      names = "--time",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "How long to observe, at most 5m. Default: 5s.")
  private Duration time = Duration.ofSeconds(5);

  public TopCommand(Shell shell) {
    super(shell);
  }

  @Override
  LoadReport fetch() {
    if (time.toMillis() > DiagnosticsHandler.MAX_SAMPLE_MILLIS) {
      throw new CommandException(
          ExitCode.USAGE, "--time must be at most 5m, got " + Formats.duration(time.toMillis()));
    }
    var request =
        SampleLoadRequest.newBuilder()
            .setMillis(time.toMillis())
            .setLimit(list.limit())
            .setGrouped(!list.json)
            .build();
    return ask(DiagnosticsGrpc.getSampleLoadMethod(), request, time);
  }

  @Override
  void print(LoadReport load) {
    LoadReport.Counts all = load.getAll();
    boolean hasCounted = all.getCountedKeys() > 0;
    shell.say(
        "In %s: %s reads, %s writes, %s, %s failed conditions%s"
            .formatted(
                Formats.duration(time.toMillis()),
                Formats.number(all.getReads()),
                Formats.number(all.getWrites()),
                Formats.size(all.getBytes()),
                Formats.number(all.getFailedConditions()),
                hasCounted ? ", " + Formats.number(all.getCountedKeys()) + " counted keys" : ""));
    print("CLIENT", load.getClients(), false, hasCounted);
    print("PREFIX", load.getPrefixes(), load.getEstimated(), hasCounted);
    print("KEY", load.getKeys(), load.getEstimated(), false);
  }

  private void print(
      String subject, LoadReport.Ranking ranking, boolean isEstimated, boolean hasCounted) {
    String heading = isEstimated ? subject + " (estimated)" : subject;
    Listing table =
        hasCounted
            ? new Listing("rrrrlr", "READS", "WRITES", "BYTES", "FAILED", heading, "COUNTED")
            : new Listing("rrrrl", "READS", "WRITES", "BYTES", "FAILED", heading);
    ranking.getRowsList().forEach(row -> table.add(cells(row, hasCounted)));
    shell.say("");
    long omitted = ranking.getTotal() - ranking.getRowsCount();
    if (isEstimated && omitted > 0) {
      table.print(shell);
      shell.say("at least " + Formats.number(omitted) + " more not shown");
    } else {
      table.print(shell, ranking.getTotal());
    }
  }

  private static String[] cells(LoadReport.Row row, boolean hasCounted) {
    List<String> cells = new ArrayList<>();
    cells.add(Formats.number(row.getCounts().getReads()));
    cells.add(Formats.number(row.getCounts().getWrites()));
    cells.add(Formats.size(row.getCounts().getBytes()));
    cells.add(Formats.number(row.getCounts().getFailedConditions()));
    cells.add(
        row.hasClient() ? describe(row.getClient(), row.getGroup()) : Formats.key(row.getKey()));
    if (hasCounted) {
      cells.add(Formats.number(row.getCounts().getCountedKeys()));
    }
    return cells.toArray(String[]::new);
  }

  private static String describe(ClientInfo client, ClientGroup group) {
    String label = group.getSessionsCount() == 1 ? "session " : "sessions ";
    // Two spaces separate the fields, so a name must not have them.
    return Stream.of(
            client.getName().replaceAll(" +", " "),
            client.getAddress(),
            client.getPrincipal(),
            group.getClients() > 1 ? Formats.number(group.getClients()) + " clients" : "",
            group.getSessionsCount() > 0 ? label + Formats.sessions(group) : "")
        .filter(part -> !part.isEmpty())
        .map(Formats::text)
        .collect(Collectors.joining("  "));
  }

  @Override
  Json json(LoadReport load) {
    return with(new Json().put("millis", time.toMillis()), load.getAll())
        .put("estimated", load.getEstimated())
        .put("clients", json("client", load.getClients()))
        .put("prefixes", json("prefix", load.getPrefixes()))
        .put("keys", json("key", load.getKeys()));
  }

  private static Json json(String subject, LoadReport.Ranking ranking) {
    return jsonOf(
        ranking.getRowsList().stream().map(row -> json(subject, row)).toList(), ranking.getTotal());
  }

  private static Json json(String subject, LoadReport.Row row) {
    Json named =
        row.hasClient()
            ? new Json().put(subject, jsonOf(row.getClient(), row.getGroup()))
            : new Json().put(subject, row.getKey().toByteArray());
    return with(named, row.getCounts());
  }

  private static Json with(Json json, LoadReport.Counts counts) {
    return json.put("reads", counts.getReads())
        .put("writes", counts.getWrites())
        .put("bytes", counts.getBytes())
        .put("failedConditions", counts.getFailedConditions())
        .put("countedKeys", counts.getCountedKeys());
  }
}
