package io.ratiskv.ratis;

import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.util.Locale;

/** Explains to an operator why another server did not respond to a call. */
public final class NoAnswer {
  private NoAnswer() {}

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
    String about = "";
    Throwable last = failure;
    while (last.getCause() != null && !(last instanceof SocketException)) {
      about = last instanceof CertificateException ? "its certificate was rejected: " : about;
      last = last.getCause();
    }
    String words = last.getMessage();
    if (words == null) {
      return last.getClass().getSimpleName();
    }
    if (words.startsWith("not an SSL/TLS record")) {
      return "it uses plaintext, not TLS";
    }
    if (words.startsWith("Network closed")) {
      return "it closed the connection and may require TLS";
    }
    if (words.toUpperCase(Locale.ROOT).contains("ALERT")) {
      return "it rejected this server's certificate: " + words;
    }
    // Strip the gRPC status code and the name of Netty's native function.
    return about
        + words
            .replaceFirst("^[A-Z_]+: ", "")
            .replaceFirst("^finishConnect.* failed with error.*?: ", "");
  }
}
