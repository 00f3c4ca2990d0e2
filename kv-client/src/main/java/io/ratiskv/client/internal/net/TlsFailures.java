package io.ratiskv.client.internal.net;

import java.io.IOException;
import java.net.SocketException;
import java.security.cert.CertificateException;
import java.util.Locale;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.NotSslRecordException;
import org.jspecify.annotations.Nullable;

/** Classifies and describes connection failures that are caused by TLS. */
public final class TlsFailures {
  private TlsFailures() {}

  /**
   * Returns an exception that explains why TLS failed, if a retry would fail too; else null. It is
   * an {@link SSLHandshakeException} unless the server uses plaintext.
   */
  public static @Nullable SSLException rejection(Status status) {
    if (!isFinal(status.getCause())) {
      return null;
    }
    String mismatch = mismatch(status, true);
    return mismatch != null
        ? new SSLException(mismatch)
        : new SSLHandshakeException(
            withReasons("a TLS certificate was rejected", status.getCause()));
  }

  /** Returns whether a retry would fail in the same way. */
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
   * Returns an error message if the failure suggests that only one side uses TLS, else null.
   *
   * @param hasTls whether the client uses TLS
   */
  public static @Nullable String mismatch(Status status, boolean hasTls) {
    for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
      if (cause instanceof NotSslRecordException) {
        return "the server uses plaintext, but this client is configured for TLS";
      }
    }
    // A TLS server closes a plaintext connection without a response, but so does a crashing server.
    String loss = hasTls ? null : describeLostConnection(status);
    return loss == null ? null : loss + ". If it expects TLS, configure TLS for this client";
  }

  /**
   * Returns how an established connection ended, or null for any other failure. The C library
   * translates most messages, so any error of the socket may be a reset, and is quoted.
   */
  private static @Nullable String describeLostConnection(Status status) {
    Throwable cause = status.getCause();
    String text = status.getDescription() + " " + cause;
    if (text.startsWith("Network closed") || text.contains("Connection reset")) {
      return "the server closed the connection";
    }
    // A failed read or write has exactly one of these types, and a failed connect has a subclass.
    boolean isSocketError =
        text.startsWith("io exception")
            && cause != null
            && (cause.getClass() == SocketException.class || cause.getClass() == IOException.class);
    return isSocketError ? withReasons("the connection to the server failed", cause) : null;
  }

  /**
   * Returns whether the message reports a TLS alert, with which a server aborts the handshake. The
   * cause is almost always the client's certificate.
   */
  private static boolean isAlert(@Nullable String message) {
    return message != null && message.toUpperCase(Locale.ROOT).contains("ALERT");
  }

  /** Appends the messages of all causes, because the last one is often the real reason. */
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
