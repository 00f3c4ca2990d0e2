package io.ratiskv.cli.server;

import io.ratiskv.cli.config.Setting;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.server.config.Deployment;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "server",
    header = "Runs one server of a cluster.",
    description = {
      "Runs in the foreground until SIGTERM or Ctrl-C, and then finishes the requests"
          + " in flight. After a fatal error the server logs the reason and exits; run it under a"
          + " supervisor that restarts it.",
      "Start all servers of a new cluster with the same --cluster and --servers. The"
          + " cluster starts once all of them run, and 'kv init' has run for one of them. A"
          + " cluster whose addresses are all loopback addresses needs no 'kv init'. From then on,"
          + " the membership is stored in the Raft log."
    },
    footer = {
      "",
      "Example, on the first of three hosts, with certificates from 'kv certificate':",
      "  kv server --id n1 --data /var/lib/kv \\",
      "    --servers n1=h1:7001/h1:7101,n2=h2:7001/h2:7101,n3=h3:7001/h3:7101 \\",
      "    --access-rules access-rules \\",
      "    --tls-cert peer-n1.crt --tls-key peer-n1.key --tls-ca ca.crt \\",
      "    --peer-tls-cert peer-n1.crt --peer-tls-key peer-n1.key --peer-tls-ca ca.crt",
      "The same with a file; config/ has examples:",
      "  kv server --id n1 --config /etc/ratis-kv/kv.properties"
    })
public final class ServerCommand implements Callable<Integer> {
  private final Shell shell;

  @Mixin private ServerOptions options = new ServerOptions();

  @Setting
  @Option(
      names = "--join",
      description =
          "Join a running cluster instead of bootstrapping a new one, and wait for 'kv member"
              + " add'. Requires an id that was never used in the cluster. It can stay set after the"
              + " join. The server does not start if its data is from another epoch than that of"
              + " the servers that it reaches.")
  private boolean joins;

  /** For the child processes of {@code kv dev}, which must not outlive it. */
  @Option(names = "--until-stdin-ends", hidden = true)
  private boolean untilInputEnds;

  /** For the same processes, and for the command that restarts one of them by hand. */
  @Option(names = "--dev", hidden = true)
  private boolean isDevelopment;

  public ServerCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    if (untilInputEnds) {
      DaemonThreads.named("kv-parent-watch").newThread(this::exitAtEndOfInput).start();
    }
    options.configureLog();
    ServerConfig config = options.config(joins);
    if (joins && config.members().size() == 1) {
      throw new CommandException(
          ExitCode.USAGE,
          "--join: --servers names this server alone; add the servers of the cluster");
    }
    Deployment deployment = isDevelopment ? Deployment.DEVELOPMENT : Deployment.STANDALONE;
    return Foreground.run(shell, start(shell, options, deployment, config));
  }

  /** Exits the process at EOF on standard input, which means that the parent process is gone. */
  private void exitAtEndOfInput() {
    try {
      shell.in().transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      shell.note("standard input: " + e.getMessage());
    }
    System.exit(ExitCode.DONE.number());
  }

  /** Starts a server, and prints where it listens. */
  static LocalServers start(
      Shell shell, ServerOptions options, Deployment deployment, ServerConfig config) {
    LocalServers server = LocalServers.start(shell, options, deployment, List.of(config));
    Member self = config.self();
    String others =
        (config.http() == null ? "" : ", HTTP " + config.http())
            + (config.redis() == null ? "" : ", Redis " + config.redis());
    shell.say(
        String.format(
            "server %s of cluster %s listens: clients %s, servers %s%s; pid %s, data in %s",
            config.id(),
            config.cluster(),
            self.client(),
            self.raft(),
            others,
            ProcessHandle.current().pid(),
            config.data()));
    return server;
  }
}
