package io.ratiskv.cli.server;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.ShellWords;
import io.ratiskv.ratis.MemberNames;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.server.bootstrap.MemberDataLostException;
import io.ratiskv.server.bootstrap.Rejoin;
import io.ratiskv.server.config.Deployment;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.server.monitor.ServerRelease;
import io.ratiskv.service.security.Security;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code rejoin}. Each step is idempotent, so the command can be rerun after any
 * interruption.
 */
@Command(
    name = "rejoin",
    header = "Replaces a member whose data is corrupt or lost, or whose address has changed.",
    description = {
      "Run it on the server's host while the other servers have a quorum. It moves the old data to"
          + " the subdirectory damaged-ID, starts the server under a new id with the addresses in"
          + " --servers, and waits until it has caught up and replaced the old member. It then"
          + " continues like 'kv server'.",
      "Without --as, --id can remain the name that the server first had. With --auto-rejoin, a server"
          + " that has lost its data rejoins automatically.",
      "The new id is usually numbered: n2 becomes n2-2. It has a random suffix, as in"
          + " kv-3-3fa94c21, if a numbered id would look like another server, and after an"
          + " automatic rejoin.",
      "If it is interrupted, run it again: it continues where it stopped. If n2 has already become"
          + " n2-2, and --servers still lists it as n2 with the same addresses, the command only"
          + " starts n2-2 with its existing data, if that data is readable. To force a new copy,"
          + " first move the files out of the data directory."
    },
    footer = {
      "",
      "Example, on the host of n1:",
      "  kv rejoin --id n1 --data /var/lib/kv \\",
      "    --servers n1=h1:7001/h1:7101,n2=h2:7001/h2:7101,n3=h3:7001/h3:7101 \\",
      "    --access-rules access-rules \\",
      "    --tls-cert peer-n1.crt --tls-key peer-n1.key --tls-ca ca.crt \\",
      "    --peer-tls-cert peer-n1.crt --peer-tls-key peer-n1.key --peer-tls-ca ca.crt"
    })
public final class RejoinCommand implements Callable<Integer> {
  private final Shell shell;

  @Mixin private ServerOptions options = new ServerOptions();

  @Option(
      names = "--as",
      paramLabel = "ID",
      description =
          "The new id, which must never have been used in the cluster. Default: n1-2 for"
              + " n1, then n1-3, and so on; a random suffix for a name such as kv-1.")
  private @Nullable String newId;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "How long a step may make no progress. Default: 10m.")
  private Duration timeout = Duration.ofMinutes(10);

  public RejoinCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    options.configureLog();
    ServerConfig old = options.config(true);
    ServerRelease.log("rejoining", old);
    return Foreground.run(shell, rejoin(old, newId == null ? null : renamed(old, newId)));
  }

  private static ServerConfig renamed(ServerConfig old, String id) {
    try {
      return old.as(id);
    } catch (IllegalArgumentException e) {
      throw new CommandException(ExitCode.USAGE, "--as: " + e.getMessage(), e);
    }
  }

  /** Continues an earlier run of this command, unless its data is lost too. */
  private LocalServers startWithDefaultId(Rejoin rejoin, ServerConfig old) throws IOException {
    String earlier = rejoin.earlierId().orElse(null);
    if (earlier != null) {
      try {
        LocalServers server = start(rejoin, old.as(earlier));
        shell.note(
            earlier
                + " keeps the data of an earlier 'kv rejoin'. To replace that data, stop the"
                + " server, move its files elsewhere and repeat the command");
        return server;
      } catch (CommandException e) {
        if (!Rejoin.isDataLost(e.getCause())) {
          throw e;
        }
      }
    }
    return start(rejoin, old.as(rejoin.nextId()));
  }

  private LocalServers start(Rejoin rejoin, ServerConfig config) throws IOException {
    rejoin.makeRoom(config.id()).ifPresent(aside -> shell.say("its data was moved to " + aside));
    return ServerCommand.start(shell, options, Deployment.STANDALONE, config);
  }

  private LocalServers rejoin(ServerConfig old, @Nullable ServerConfig renamed) {
    LocalServers server = null;
    try (Security security = Security.open(old.security())) {
      Rejoin rejoin = Rejoin.asked(old, security, timeout);
      server = renamed == null ? startWithDefaultId(rejoin, old) : start(rejoin, renamed);
      ServerConfig config = old.as(server.first().status().identity().server());
      rejoin.join(
          config.self(), server.first().status()::now, () -> false, server.first()::hasJoined);
      ServerConfig next = MemberNames.mayBeOf(config.id(), old.id()) ? old : config;
      shell.say(
          config.id()
              + " is a member and has caught up. From now on start it with:\n  "
              + ShellWords.join(options.allWords(shell.kv(), "server", next)));
      return server;
    } catch (IllegalArgumentException e) {
      throw new CommandException(
          ExitCode.USAGE,
          old.id() + " cannot rejoin: " + e.getMessage() + ". Choose another id with --as",
          e);
    } catch (IOException e) {
      if (server != null) {
        server.close();
      }
      throw new CommandException(code(e), old.id() + " cannot rejoin: " + e.getMessage(), e);
    }
  }

  private static ExitCode code(IOException failure) {
    if (failure instanceof MemberDataLostException) {
      return ExitCode.NOT_APPLIED;
    }
    return failure instanceof DataDirectoryException
        ? ExitCode.DATA_UNUSABLE
        : ExitCode.NOT_STARTED;
  }
}
