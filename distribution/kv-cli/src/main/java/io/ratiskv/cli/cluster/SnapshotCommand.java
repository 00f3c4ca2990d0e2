package io.ratiskv.cli.cluster;

import io.ratiskv.cli.connection.ConnectionOptions;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.server.monitor.Json;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "snapshot",
    header = "Takes a snapshot on each server, which allows log compaction.",
    description =
        "Asks each server of --endpoints in turn, and prints the log index of its"
            + " snapshot once that is on disk. If nothing was written since the last snapshot,"
            + " prints the index of that snapshot.",
    footer = {"", "Example:", "  kv snapshot --endpoints kv1:7001"})
public final class SnapshotCommand implements Callable<Integer> {
  private final Shell shell;

  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "Timeout for each server. Default: 60s.")
  private Duration timeout = Duration.ofSeconds(60);

  @Option(names = "--json", description = "Print one JSON object per server and line.")
  private boolean json;

  public SnapshotCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    List<String> servers = connection.endpoints();
    ExitCode worst = ExitCode.DONE;
    try (KvAdmin admin = connection.admin(timeout)) {
      for (String server : servers) {
        ExitCode code = take(admin, server);
        worst = code.compareTo(worst) > 0 ? code : worst;
      }
    }
    return worst.number();
  }

  private ExitCode take(KvAdmin admin, String server) {
    try {
      long index = admin.snapshot(server);
      shell.say(
          json
              ? new Json().put("endpoint", server).put("snapshotIndex", index).toString()
              : server + ": snapshot at index " + index);
      return ExitCode.DONE;
    } catch (KvException e) {
      CommandException failure = CommandException.of(e);
      shell.note("error: " + failure.getMessage());
      return failure.exitCode();
    }
  }
}
