package io.ratiskv.cli.server;

import io.ratiskv.cli.config.Setting;
import io.ratiskv.cli.connection.ClientOptions;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.redis.RedisServer;
import io.ratiskv.server.config.Member;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "redis",
    header = "Runs a proxy that lets Redis clients use the cluster.",
    description = {
      "Runs as a sidecar of an application until SIGTERM or Ctrl-C. Anyone who can connect to it"
          + " has the permissions of the --tls-cert certificate.",
      "Servers without TLS can serve Redis clients directly: see 'kv server --redis'."
    },
    footer = {
      "",
      "Example:",
      "  kv redis --endpoints h1:7001,h2:7001,h3:7001",
      "  redis-cli set greeting hello",
    })
public final class RedisCommand implements Callable<Integer> {
  private final Shell shell;

  @Mixin private ClientOptions client = new ClientOptions();

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      defaultValue = "127.0.0.1:6379",
      description = "Address to listen on for Redis clients. Default: ${DEFAULT-VALUE}.")
  private String address = "";

  @Setting
  @Option(
      names = "--insecure-plain-text",
      description =
          "Allow a non-loopback address. Anyone who can reach it can read and write with this"
              + " proxy's permissions.")
  private boolean plainText;

  @Setting
  @Option(
      names = "--redis-allow-flush",
      description =
          "Let Redis clients run FLUSHDB and FLUSHALL, which delete the keys, locks and jobs of"
              + " every application.")
  private boolean allowsFlush;

  public RedisCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    ServerLog.useInfoLevel();
    try {
      RedisServer redis =
          RedisServer.start(
              client.builder(Duration.ofSeconds(10)), endpoint().address(), allowsFlush);
      shell.say("Redis clients can connect to " + address);
      return Foreground.run(shell, redis::close);
    } catch (IOException e) {
      throw new CommandException(ExitCode.NOT_STARTED, String.valueOf(e.getMessage()), e);
    }
  }

  private Member.Endpoint endpoint() {
    Member.Endpoint endpoint;
    try {
      endpoint = Member.Endpoint.parse(address);
    } catch (IllegalArgumentException e) {
      throw new CommandException(ExitCode.USAGE, "--listen: " + e.getMessage(), e);
    }
    InetAddress host = endpoint.address().getAddress();
    if (host == null) {
      throw new CommandException(ExitCode.USAGE, "--listen: cannot resolve the host in " + address);
    }
    if (!plainText && !host.isLoopbackAddress()) {
      throw new CommandException(
          ExitCode.USAGE,
          address
              + " is reachable from the network, so anyone there could read and modify data."
              + " Use a loopback address, or allow this with --insecure-plain-text");
    }
    return endpoint;
  }
}
