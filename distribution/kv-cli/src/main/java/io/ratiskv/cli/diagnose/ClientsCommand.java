package io.ratiskv.cli.diagnose;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.protocol.v1.ClientList;
import io.ratiskv.protocol.v1.DiagnosticsGrpc;
import io.ratiskv.protocol.v1.ListClientsRequest;
import io.ratiskv.server.monitor.Json;
import java.time.Duration;
import picocli.CommandLine.Command;

@Command(
    name = "clients",
    header = "Lists the clients that are connected to the leader.",
    description = {
      "Prints the rows with the most clients, leases, watches and open reads first. The age is that"
          + " of the oldest connection to this leader. A client that a follower relays has its own"
          + " address.",
      "",
      LeaderReport.GROUPS,
      "",
      "The command does not see clients that make only stale reads at followers. "
          + LeaderReport.NEEDS
    },
    footer = {"", "Example:", "  kv clients --limit 100"})
public final class ClientsCommand extends LeaderReport<ClientList> {
  public ClientsCommand(Shell shell) {
    super(shell);
  }

  @Override
  ClientList fetch() {
    var request =
        ListClientsRequest.newBuilder().setLimit(list.limit()).setGrouped(!list.json).build();
    return ask(DiagnosticsGrpc.getListClientsMethod(), request, Duration.ZERO);
  }

  @Override
  void print(ClientList clients) {
    Listing table =
        new Listing(
            "llllrrrrrl",
            "NAME",
            "ADDRESS",
            "PRINCIPAL",
            "RELEASE",
            "AGE",
            "LEASES",
            "WATCHES",
            "READS",
            "CLIENTS",
            "SESSIONS");
    for (ClientList.Row row : clients.getRowsList()) {
      table.add(
          Formats.text(row.getClient().getName()),
          Formats.text(row.getClient().getAddress()),
          Formats.text(row.getClient().getPrincipal()),
          Formats.text(row.getClient().getRelease()),
          Formats.duration(row.getAgeMillis()),
          Formats.number(row.getLeases()),
          Formats.number(row.getWatches()),
          Formats.number(row.getReads()),
          Formats.number(row.hasGroup() ? row.getGroup().getClients() : 1),
          Formats.text(Formats.sessions(row.getGroup())));
    }
    table.print(shell, clients.getTotal());
  }

  @Override
  Json json(ClientList clients) {
    return jsonOf(
        clients.getRowsList().stream().map(ClientsCommand::jsonOfRow).toList(), clients.getTotal());
  }

  private static Json jsonOfRow(ClientList.Row row) {
    return new Json()
        .put("client", jsonOf(row.getClient(), row.getGroup()))
        .put("ageMillis", row.getAgeMillis())
        .put("leases", row.getLeases())
        .put("watches", row.getWatches())
        .put("reads", row.getReads());
  }
}
