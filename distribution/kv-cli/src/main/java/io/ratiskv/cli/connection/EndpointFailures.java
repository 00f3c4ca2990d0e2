package io.ratiskv.cli.connection;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Tls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;

/**
 * Remembers why endpoints did not report their status, and ends the search for a leader if waiting
 * cannot help. Not thread-safe.
 */
public final class EndpointFailures {
  /** Long enough for the servers to reload their files during a certificate rotation. */
  private static final Duration GRACE = Duration.ofSeconds(3);

  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

  private final boolean hasTls;
  private final long startNanos = System.nanoTime();
  private final Map<String, KvException> failures = new LinkedHashMap<>();
  private boolean hasAnyResponded;

  public EndpointFailures(boolean hasTls) {
    this.hasTls = hasTls;
  }

  void responded(String endpoint) {
    hasAnyResponded = true;
    failures.remove(endpoint);
  }

  public void failed(String endpoint, KvException failure) {
    failures.put(endpoint, failure);
  }

  /**
   * Call this after each round of all endpoints.
   *
   * @throws CommandException if none has ever responded, and TLS or the caller's role is a cause
   */
  public void checkCredentials() {
    if (hasAnyResponded || System.nanoTime() - startNanos < GRACE.toNanos()) {
      return;
    }
    failures.forEach((endpoint, failure) -> {
      if (failure instanceof AccessDeniedException
          || failure.getCause() instanceof SSLException
          || failure.getCause() instanceof UncheckedIOException) {
        throw notApplied(CommandException.reason(failure));
      }
      if (!hasTls && failure.getCause() instanceof IOException && presentsCertificate(endpoint)) {
        throw notApplied(
            endpoint
                + " requires TLS: specify --tls-ca, and a certificate with --tls-cert and --tls-key");
      }
    });
  }

  /** Tells a TLS port from a proxy without a server, which also closes a plaintext connection. */
  private static boolean presentsCertificate(String endpoint) {
    try (KvAdmin probe = KvAdmin.withTimeout(PROBE_TIMEOUT, new Tls(List.of(), null, null))) {
      var _ = probe.status(endpoint);
      return true;
    } catch (KvException e) {
      return e.getCause() instanceof SSLHandshakeException;
    }
  }

  /**
   * Returns the error for a search that has timed out, with the reason for each silent endpoint.
   */
  CommandException noLeader(Collection<String> endpoints) {
    return notApplied(
        "no leader found; tried "
            + endpoints
            + failures.values().stream()
                .map(failure -> "; " + CommandException.reason(failure))
                .collect(Collectors.joining()));
  }

  private static CommandException notApplied(String message) {
    return new CommandException(ExitCode.NOT_APPLIED, message + " (not applied)");
  }
}
