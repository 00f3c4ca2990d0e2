package io.ratiskv.ratis;

import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.util.Locale;

/** Explains to an operator why another server did not respond to a call. */
public final class ConnectionFailures {
  private ConnectionFailures() {}

  /**
   * Returns a short description of a failure, which is usually a {@code StatusRuntimeException}.
   */
  public static String reason(Throwable failure) {
    if (failure instanceof SocketTimeoutException
        || String.valueOf(failure.getMessage()).startsWith("DEADLINE_EXCEEDED")) {
      return "timed out: the server may be overloaded or behind a firewall";
    }
    // The root cause is the most specific. Stop at a SocketException, though: it names the address,
    // and its cause does not.
    String prefix = "";
    Throwable last = failure;
    while (last.getCause() != null && !(last instanceof SocketException)) {
      prefix = last instanceof CertificateException ? "its certificate was rejected: " : prefix;
      last = last.getCause();
    }
    String message = last.getMessage();
    if (message == null) {
      return last.getClass().getSimpleName();
    }
    if (message.startsWith("not an SSL/TLS record")) {
      return "it uses plaintext, not TLS";
    }
    if (message.startsWith("Network closed")) {
      return "it closed the connection and may require TLS";
    }
    if (message.toUpperCase(Locale.ROOT).contains("ALERT")) {
      return "it rejected this server's certificate: " + message;
    }
    // Strip the gRPC status code and the name of Netty's native function.
    return prefix
        + message
            .replaceFirst("^[A-Z_]+: ", "")
            .replaceFirst("^finishConnect.* failed with error.*?: ", "");
  }
}
