package io.ratiskv.cli.server;

import io.ratiskv.cli.config.FileOption;
import io.ratiskv.cli.config.Setting;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.ratis.storage.InitPermission;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code init}. */
@Command(
    name = "init",
    header = "Permits the servers to create a new, empty cluster.",
    description = {
      "Servers with empty data directories wait for this command, because their volumes may only"
          + " be missing. Run it once, for one of the servers, before or after that server starts."
          + " Run it on that server's host, as the server's user. The cluster starts once all of"
          + " its servers run, which uses up the permission.",
      "Never put it into a start script: it would permit an empty cluster on the day that a volume"
          + " is not mounted. It fails for a directory that already belongs to a cluster.",
      "A restore, a fork, a join and a rejoin do not need it. Nor does a cluster whose addresses"
          + " are all loopback addresses."
    },
    footer = {
      "",
      "Examples:",
      "  kv init --data /var/lib/kv",
      "  kv init --config /etc/ratis-kv/kv.properties"
    })
public final class InitCommand implements Callable<Integer> {
  private final Shell shell;

  @Setting
  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "The server's data directory; created if it does not exist. Required.")
  private Path data = Path.of("");

  @Mixin FileOption file = new FileOption();

  public InitCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    if (data.toString().isBlank()) {
      throw new CommandException(
          ExitCode.USAGE,
          "missing: --data; specify the server's data directory as an option, in the --config"
              + " file, or as KV_DATA");
    }
    Path directory = data.toAbsolutePath().normalize();
    try {
      InitPermission.grant(directory);
    } catch (IOException e) {
      ExitCode code =
          e instanceof DataDirectoryException ? ExitCode.DATA_UNUSABLE : ExitCode.NOT_APPLIED;
      throw new CommandException(code, String.valueOf(e.getMessage()), e);
    }
    shell.say("the server of " + directory + " creates the cluster once all of its servers run");
    return ExitCode.DONE.number();
  }
}
