package io.ratiskv.cli.backup;

import io.ratiskv.cli.config.FileOption;
import io.ratiskv.cli.config.Setting;
import io.ratiskv.cli.config.Settings;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.ShellWords;
import io.ratiskv.cli.server.Members;
import io.ratiskv.cli.server.ServerOptions;
import io.ratiskv.cli.server.SharedSettings;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.storage.NewCluster;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.RatisMapping;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.snapshot.RestoredVersion;
import io.ratiskv.statemachine.core.snapshot.SnapshotSource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of all commands that create the data directories of a new cluster. */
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

  @Option(
      names = "--end-leases",
      description =
          "End all leases and delete their keys, so that every lock is free immediately. Stop"
              + " the former lock holders first. Default: each lease lasts for the time that it"
              + " had left.")
  boolean endsLeases;

  @Option(
      names = "--ignore-clock",
      description =
          "Continue even if the clock is known to be wrong. Versions and fencing tokens can then"
              + " repeat, if this data was restored before or is restored again.")
  boolean ignoresClock;

  @Mixin FileOption file = new FileOption();

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  /**
   * Validates the options before the data is read, which may take a long time.
   *
   * @throws CommandException if an option is invalid
   * @throws IOException if the target directory is not empty
   */
  void check(String cluster) throws IOException {
    List<Member> members = Members.parse(servers, "--servers");
    try {
      // Build the configuration that the servers will start with, only to validate it.
      var _ = config(cluster, members, members.get(0));
      members.forEach(member -> new ServerIdentity(cluster, member.id()));
    } catch (IllegalArgumentException e) {
      throw new CommandException(ExitCode.USAGE, String.valueOf(e.getMessage()), e);
    }
    NewCluster.checkAbsentOrEmpty(into);
  }

  private ServerConfig config(String cluster, List<Member> members, Member self) {
    return ServerConfig.builder(
            cluster, self.id(), members, into.toAbsolutePath().normalize().resolve(self.id()))
        .build();
  }

  /** Returns a directory for temporary files, on the disk that must have space for the data. */
  Path scratch() {
    return NewCluster.scratch(into);
  }

  /**
   * Creates the data directories, and prints the commands that start the servers.
   *
   * @throws IOException if the clock is known to be wrong, or the file system fails
   */
  void create(Shell shell, SnapshotSource data, String cluster) throws IOException {
    List<Member> members = Members.parse(servers, "--servers");
    checkClock(data.summary().version());
    SnapshotSource kept = endsLeases ? data.withoutLeases() : data;
    long epoch = NewCluster.create(cluster, RatisMapping.peers(members), kept, into);
    SnapshotSummary state = data.summary();
    shell.say(
        String.format(
            "cluster %s begins its epoch %s with the data up to term %s, index %s. Old sessions are"
                + " invalid.",
            cluster, epoch, state.term(), state.index()));
    if (endsLeases) {
      long deleted = state.keys() - kept.summary().keys();
      shell.say("All leases were ended, which deleted " + Count.of(deleted, "key") + ".");
    }
    printStart(shell, cluster, members);
    shell.note(
        "created the data directories in "
            + into
            + "; no server was started. The epoch is a random id that distinguishes the new"
            + " cluster from the old one");
    shell.note(
        "if a host of the old cluster is to join the new one, move its old data elsewhere first."
            + " Servers that start with that data can revive the old cluster");
  }

  private void checkClock(long dataVersion) throws IOException {
    Instant now = Instant.now();
    if (!ignoresClock && !RestoredVersion.after(dataVersion, now.toEpochMilli()).followsClock()) {
      throw new IOException(
          ("this machine's clock shows %s, which gives no version above the data's last one, %d."
                  + " This clock or that of an earlier restore is wrong, so versions and fencing"
                  + " tokens could repeat. Correct the clock; if it is right, add --ignore-clock")
              .formatted(now, dataVersion));
    }
  }

  private void printStart(Shell shell, String cluster, List<Member> members) {
    SharedSettings shared = SharedSettings.of((Settings) command.root().defaultValueProvider());
    String own = shared.perHost().isEmpty() ? "TLS options" : String.join(", ", shared.perHost());
    shell.say(
        "Copy each directory to its host and start the servers, adding each host's "
            + own
            + " and your other settings. A majority is enough:");
    for (Member member : members) {
      List<String> words =
          new ArrayList<>(
              ServerOptions.words(shell.kv(), "server", config(cluster, members, member)));
      words.addAll(shared.words());
      shell.say("  " + ShellWords.join(words));
    }
  }
}
