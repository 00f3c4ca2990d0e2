package io.ratiskv.ratis;

import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.util.Locale;

/** Tells a person why another server didn't answer a call. */
public final class NoAnswer {
  private NoAnswer() {}

  /** In a few words. The failure is mostly a {@code StatusRuntimeException}. */
  public static String reason(Throwable failure) {
    if (failure instanceof SocketTimeoutException
        || String.valueOf(failure.getMessage()).startsWith("DEADLINE_EXCEEDED")) {
      return "timed out: the server may be overloaded or behind a firewall";
    }
    // The last cause says most. But a socket's exception names the address, and its cause doesn't.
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
    // Without gRPC's code, and without the name of a function of Netty's.
    return about
        + words
            .replaceFirst("^[A-Z_]+: ", "")
            .replaceFirst("^finishConnect.* failed with error.*?: ", "");
  }
}
