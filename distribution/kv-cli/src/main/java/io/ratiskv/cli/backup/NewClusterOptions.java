package io.ratiskv.cli.backup;

import io.ratiskv.cli.config.FileOption;
import io.ratiskv.cli.config.Setting;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.ShellWords;
import io.ratiskv.cli.server.Members;
import io.ratiskv.cli.server.ServerOptions;
import io.ratiskv.service.config.Member;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.service.config.ServerIdentity;
import io.ratiskv.service.storage.NewCluster;
import io.ratiskv.statemachine.core.SnapshotSource;
import io.ratiskv.statemachine.core.SnapshotSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of all commands that make the folders of a new cluster. */
final class NewClusterOptions {
  @Setting
  @Option(
      names = "--servers",
      required = true,
      paramLabel = "ID=HOST:PORT/HOST:PORT,...",
      description = {
        "All servers of the new cluster, each with its client address and peer address.",
        "One is enough. Add others later, with 'kv server --join' and 'kv member add'."
      })
  String servers = "";

  @Option(
      names = "--into",
      required = true,
      paramLabel = "DIR",
      description =
          "Where to create the data directories (DIR/n1 and so on). Must be absent or empty.")
  Path into = Path.of("");

  @Mixin FileOption file = new FileOption();

  /**
   * Checks the options before the data is read, which may take long.
   *
   * @throws CommandException if one is wrong
   * @throws IOException if the folder isn't empty
   */
  void check(String cluster) throws IOException {
    List<Member> members = Members.parse(servers, "--servers");
    try {
      // As the servers will be started.
      var unused = config(cluster, members, members.get(0));
      members.forEach(member -> new ServerIdentity(cluster, member.id()));
    } catch (IllegalArgumentException e) {
      throw new CommandException(ExitCode.USAGE, String.valueOf(e.getMessage()), e);
    }
    NewCluster.refuseUsed(into);
  }

  private ServerConfig config(String cluster, List<Member> members, Member self) {
    return ServerConfig.builder(
            cluster, self.id(), members, into.toAbsolutePath().normalize().resolve(self.id()))
        .build();
  }

  /** Makes the folders, and prints how to start the servers. */
  void make(Shell shell, SnapshotSource data, String cluster) throws IOException {
    List<Member> members = Members.parse(servers, "--servers");
    long epoch = NewCluster.create(cluster, members, data, into);
    SnapshotSummary state = data.summary();
    shell.say(
        String.format(
            "cluster %s begins its epoch %s with the data up to term %s, index %s. Old sessions are"
                + " invalid.",
            cluster, epoch, state.term(), state.index()));
    shell.say(
        "Copy each directory to its host and start the servers, adding your TLS options. A"
            + " majority is enough:");
    for (Member member : members) {
      ServerConfig config = config(cluster, members, member);
      shell.say("  " + ShellWords.join(ServerOptions.words(shell.kv(), "server", config)));
    }
  }
}
