package io.ratiskv.client.internal.net;

import java.security.cert.CertificateException;
import java.util.Locale;
import javax.net.ssl.SSLException;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.NotSslRecordException;
import org.jspecify.annotations.Nullable;

/** What the failures of a connection mean if they are about TLS. */
public final class TlsFailures {
  private TlsFailures() {}

  /** Whether the next attempt would fail in the same way. */
  static boolean isFinal(@Nullable Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateException
          || cause instanceof NotSslRecordException
          || (cause instanceof SSLException && isAlert(cause.getMessage()))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Says that only one side uses TLS; null if the failure doesn't look like that.
   *
   * @param hasTls whether the client does
   */
  public static @Nullable String mismatch(Status status, boolean hasTls) {
    for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
      if (cause instanceof NotSslRecordException) {
        return "the server uses plaintext, but this client is configured for TLS";
      }
    }
    // A server with TLS hangs up without a word. But so does one that dies.
    String text = status.getDescription() + " " + status.getCause();
    return !hasTls && (text.startsWith("Network closed") || text.contains("Connection reset"))
        ? "the server closed the connection. If it expects TLS, configure TLS for this client"
        : null;
  }

  /** The server has ended the handshake: almost always because of the client's certificate. */
  private static boolean isAlert(@Nullable String message) {
    return message != null && message.toUpperCase(Locale.ROOT).contains("ALERT");
  }

  /** Adds the messages of all causes: the true reason is often the last one. */
  static String withReasons(String text, @Nullable Throwable failure) {
    String all = text;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String message = cause.getMessage();
      if (cause instanceof SSLException && isAlert(message)) {
        return text + ": the server rejected this client's certificate: " + message;
      }
      if (message != null && !all.contains(message) && !message.startsWith("General OpenSsl")) {
        all += ": " + message;
      }
    }
    return all;
  }
}
