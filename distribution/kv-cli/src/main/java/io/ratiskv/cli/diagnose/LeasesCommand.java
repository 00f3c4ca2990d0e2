package io.ratiskv.cli.diagnose;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.protocol.v1.DiagnosticsGrpc;
import io.ratiskv.protocol.v1.LeasedKeyList;
import io.ratiskv.protocol.v1.ListLeasedKeysRequest;
import io.ratiskv.server.monitor.Json;
import java.time.Duration;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "leases",
    header = "Shows who holds locks and other leased keys.",
    description = {
      "Lists the leased keys, least recently written first, with the client that renews each and the TTL that is"
          + " left. That covers locks, semaphores, elections, groups and claimed jobs. The oldest"
          + " key of a lock belongs to its holder, and the others to clients that wait.",
      "",
      "A new leader knows a lease's client from its next renewal, within a third of the TTL. "
          + LeaderReport.NEEDS
    },
    footer = {"", "Example:", "  kv leases 'locks/nightly#'"})
public final class LeasesCommand extends LeaderReport<LeasedKeyList> {
  @Parameters(arity = "0..1", paramLabel = "PREFIX", description = "Only keys with this prefix.")
  private String prefix = "";

  public LeasesCommand(Shell shell) {
    super(shell);
  }

  @Override
  LeasedKeyList fetch() {
    var request =
        ListLeasedKeysRequest.newBuilder()
            .setPrefix(ByteString.copyFromUtf8(prefix))
            .setLimit(list.limit())
            .build();
    return ask(DiagnosticsGrpc.getListLeasedKeysMethod(), request, Duration.ZERO);
  }

  @Override
  void print(LeasedKeyList keys) {
    Listing table =
        new Listing("rrllll", "VERSION", "TTL", "CLIENT", "ADDRESS", "PRINCIPAL", "KEY");
    for (LeasedKeyList.Row row : keys.getRowsList()) {
      table.add(
          Long.toString(row.getVersion()),
          Formats.duration(row.getExpiresAfterMillis()),
          clientOf(row),
          Formats.text(row.getClient().getAddress()),
          Formats.text(row.getClient().getPrincipal()),
          Formats.key(row.getKey()));
    }
    table.print(shell, keys.getTotal());
  }

  private static String clientOf(LeasedKeyList.Row row) {
    if (row.getClient().getAddress().isEmpty()) {
      return "(not yet renewed)";
    }
    return Formats.text(row.getClient().getName()) + (row.getConnected() ? "" : " (disconnected)");
  }

  @Override
  Json json(LeasedKeyList keys) {
    return jsonOf(
        keys.getRowsList().stream().map(LeasesCommand::jsonOfRow).toList(), keys.getTotal());
  }

  private static Json jsonOfRow(LeasedKeyList.Row row) {
    return new Json()
        .put("key", row.getKey().toByteArray())
        .put("version", row.getVersion())
        .put("expiresAfterMillis", row.getExpiresAfterMillis())
        .put("client", jsonOf(row.getClient()))
        .put("connected", row.getConnected());
  }
}
