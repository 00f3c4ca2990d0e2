package io.ratiskv.cli.x509;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "certificate",
    header = "Issues a TLS certificate for testing, creating a CA if needed.",
    description = {
      "Writes ROLE-NAME.crt and ROLE-NAME.key to the directory, which also holds the CA (ca.crt"
          + " and ca.key). Existing certificates are replaced; an existing CA is kept.",
      "Anyone with ca.key can impersonate any server or client: keep it off the servers, or use"
          + " your own CA. Each certificate must have exactly one URI ratiskv:ROLE/NAME among its"
          + " subject alternative names."
    },
    footer = {
      "",
      "Example:",
      "  kv certificate peer n1 kv1.example.com 10.0.0.1",
      "  kv certificate client billing"
    })
public final class CertificateCommand implements Callable<Integer> {
  private final Shell shell;

  @Option(
      names = "--folder",
      paramLabel = "DIR",
      defaultValue = "certificates",
      description = "Output directory; created if it does not exist. Default: ${DEFAULT-VALUE}.")
  private Path directory = Path.of("certificates");

  @Option(
      names = "--days",
      paramLabel = "NUMBER",
      defaultValue = "90",
      description = "Validity period in days, from 1 to 36500. Default: ${DEFAULT-VALUE}.")
  private int days;

  @Parameters(
      index = "0",
      paramLabel = "ROLE",
      description = "peer (a server), admin, client, read-only or monitor.")
  private String roleName = "";

  @Parameters(
      index = "1",
      paramLabel = "NAME",
      description =
          "The name of the server or the user: 1 to 64 letters, digits, dots, hyphens or"
              + " underscores.")
  private String name = "";

  @Parameters(
      index = "2..*",
      paramLabel = "HOST",
      description = "Host names and IP addresses of a server. Default: localhost, 127.0.0.1, ::1.")
  private List<String> hosts = List.of("localhost", "127.0.0.1", "::1");

  public CertificateCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    Role role =
        Role.parse(roleName)
            .orElseThrow(() ->
                new CommandException(
                    ExitCode.USAGE,
                    "'" + roleName + "' is not one of peer, admin, client, read-only, monitor"));
    if (!Principal.isName(name)) {
      throw new CommandException(
          ExitCode.USAGE,
          "NAME must be 1 to 64 letters, digits, dots, hyphens or underscores, got '" + name + "'");
    }
    if (days < 1 || days > 36_500) {
      throw new CommandException(ExitCode.USAGE, "--days must be between 1 and 36500, got " + days);
    }
    try {
      Files.createDirectories(directory);
      Path certificate = directory.resolve("ca.crt");
      Path key = directory.resolve("ca.key");
      if (!Files.exists(key)) {
        if (Files.exists(certificate, LinkOption.NOFOLLOW_LINKS)) {
          throw new IOException(
              "the CA %s needs its key %s. Put the key back, or create a new CA in another --folder"
                  .formatted(certificate, key));
        }
        Authority.create("Ratis KV, for trying out").own().write(certificate, key);
        shell.say(certificate + ": created a new CA");
      }
      Certified issued =
          Authority.read(certificate, key)
              .certify(
                  name,
                  "ratiskv://" + role + "/" + name,
                  role == Role.PEER ? hosts : List.of(),
                  Duration.ofDays(days));
      String file = role + "-" + name;
      issued.write(directory.resolve(file + ".crt"), directory.resolve(file + ".key"));
      shell.say(
          directory.resolve(file + ".crt") + ": " + role + "/" + name + " for " + days + " days");
      return ExitCode.DONE.number();
    } catch (IllegalArgumentException e) {
      throw new CommandException(ExitCode.USAGE, String.valueOf(e.getMessage()), e);
    } catch (IOException e) {
      String reason = e instanceof AccessDeniedException ? ": permission denied" : "";
      throw new CommandException(
          ExitCode.NOT_APPLIED, "cannot issue the certificate: " + e.getMessage() + reason, e);
    }
  }
}
