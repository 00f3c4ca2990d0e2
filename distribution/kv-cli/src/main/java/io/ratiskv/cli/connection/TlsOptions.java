package io.ratiskv.cli.connection;

import io.ratiskv.cli.config.Setting;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.service.security.TlsFiles;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The TLS options for the client port, used by both clients and servers. */
public final class TlsOptions {
  @Setting
  @Option(
      names = "--tls-cert",
      paramLabel = "FILE",
      description = "PEM certificate of this client or server.")
  private @Nullable Path certificate;

  @Setting
  @Option(
      names = "--tls-key",
      paramLabel = "FILE",
      description = "PEM private key for --tls-cert, readable only by its owner.")
  private @Nullable Path key;

  @Setting
  @Option(
      names = "--tls-ca",
      paramLabel = "FILE",
      description =
          "CA certificates for verifying the other side. On a server, this enables mutual TLS:"
              + " clients must present a certificate.")
  private @Nullable Path authorities;

  public @Nullable Path certificate() {
    return certificate;
  }

  public @Nullable Path key() {
    return key;
  }

  public @Nullable Path authorities() {
    return authorities;
  }

  /** Returns a server's TLS files for the options with this prefix, or null if none is set. */
  public static @Nullable TlsFiles files(
      String prefix, @Nullable Path certificate, @Nullable Path key, @Nullable Path authorities) {
    if (certificate == null && key == null && authorities == null) {
      return null;
    }
    if (certificate == null || key == null) {
      throw new CommandException(
          ExitCode.USAGE,
          "a server needs both --" + prefix + "-cert and --" + prefix + "-key for TLS");
    }
    return new TlsFiles(certificate, key, authorities);
  }
}
