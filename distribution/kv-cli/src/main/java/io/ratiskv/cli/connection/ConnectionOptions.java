package io.ratiskv.cli.connection;

import io.ratiskv.cli.config.FileOption;
import io.ratiskv.cli.config.Setting;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.Tls;
import io.ratiskv.protocol.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of all commands that connect to servers. */
public final class ConnectionOptions {
  @Setting
  @Option(
      names = "--endpoints",
      paramLabel = "HOST:PORT,...",
      defaultValue = Endpoints.DEFAULT,
      converter = Endpoints.Converter.class,
      description = {
        "Server addresses; one reachable server is enough.",
        "Default: $KV_ENDPOINTS, or the 'kv dev' servers."
      })
  // Not parsed here: parsing initializes logging before a server command has set the log level.
  private Endpoints endpoints = new Endpoints(List.of());

  @Mixin FileOption file = new FileOption();

  @Mixin private TlsOptions tls = new TlsOptions();

  /** Returns the TLS configuration, or null for plaintext. */
  public @Nullable Tls tls() {
    if (tls.authorities() == null && tls.certificate() == null && tls.key() == null) {
      return null;
    }
    for (Path file : Arrays.asList(tls.authorities(), tls.certificate(), tls.key())) {
      if (file != null && !Files.isReadable(file)) {
        try {
          var _ = Pem.text(file);
        } catch (IOException e) {
          throw new CommandException(
              ExitCode.USAGE,
              "TLS file " + file + " does not exist or is not readable: " + e.getMessage(),
              e);
        }
      }
    }
    try {
      return Tls.of(tls.authorities(), tls.certificate(), tls.key());
    } catch (IllegalArgumentException e) {
      throw new CommandException(
          ExitCode.USAGE, "--tls-cert and --tls-key must be specified together", e);
    }
  }

  public KvAdmin admin(Duration timeout) {
    return KvAdmin.withTimeout(timeout, tls());
  }

  /**
   * Returns a caller of the leader, which must be closed.
   *
   * @param cluster the name that the cluster must have; empty for any
   */
  public LeaderCalls leader(String cluster, Duration timeout) {
    return new LeaderCalls(endpoints(), cluster, timeout, tls());
  }

  public List<String> endpoints() {
    return endpoints.list();
  }
}
