package io.ratiskv.it.security;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** Opens raw TLS connections that accept any server certificate. */
final class Wire {
  private static final int SILENCE_MILLIS = 10_000;

  private final Anybody server = new Anybody();
  private final SSLContext context;
  private final String protocol;

  /** Creates a client with this certificate that resumes TLS sessions of this protocol version. */
  Wire(Path certificate, Path key, String protocol) throws IOException {
    this.context = context(certificate, key, server);
    this.protocol = protocol;
  }

  @Override
  public String toString() {
    return protocol;
  }

  /**
   * Returns whether the port accepts this client, resuming a TLS session if the server allows it.
   */
  boolean letsIn(int port) throws IOException {
    try (SSLSocket socket = open(port, context)) {
      socket.setEnabledProtocols(new String[] {protocol});
      return isAnswered(socket);
    } catch (SSLException | SocketException | SocketTimeoutException e) {
      return false;
    }
  }

  /** Connects twice without a pause, and returns whether the second handshake was a resumption. */
  boolean resumes(int port) throws IOException {
    int before = server.checks.get();
    for (int i = 0; i < 2; i++) {
      if (!letsIn(port)) {
        throw new IOException("port " + port + " rejects this client with " + protocol);
      }
    }
    return server.checks.get() - before < 2;
  }

  /**
   * Returns whether the port responds to an HTTP/2 preface from a client with this certificate.
   * With TLS 1.3, a client learns that it was rejected only when it reads.
   */
  static boolean letsIn(int port, Path certificate, Path key) throws IOException {
    try (SSLSocket socket = open(port, certificate, key)) {
      return isAnswered(socket);
    } catch (SSLException | SocketException | SocketTimeoutException e) {
      return false;
    }
  }

  private static boolean isAnswered(SSLSocket socket) throws IOException {
    socket.startHandshake();
    // Send the HTTP/2 preface and an empty SETTINGS frame.
    socket
        .getOutputStream()
        .write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    socket.getOutputStream().write(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0});
    socket.getOutputStream().flush();
    return socket.getInputStream().read() >= 0;
  }

  /** Opens a connection and completes its handshake. */
  SSLSocket connect(int port) throws IOException {
    SSLSocket socket = open(port, context);
    socket.setEnabledProtocols(new String[] {protocol});
    socket.startHandshake();
    return socket;
  }

  /** Returns the certificate that a port presents to a client with this certificate. */
  static X509Certificate shownTo(int port, Path certificate, Path key) throws IOException {
    try (SSLSocket socket = open(port, certificate, key)) {
      socket.startHandshake();
      return (X509Certificate) socket.getSession().getPeerCertificates()[0];
    }
  }

  /** Returns the response to an HTTPS GET. The client certificate is optional. */
  static String get(int port, String path, @Nullable Path certificate, @Nullable Path key)
      throws IOException {
    return ask(port, "GET " + path, certificate, key);
  }

  /** Returns the response to a request without a body, such as {@code PUT /kv/key}. */
  static String ask(int port, String request, @Nullable Path certificate, @Nullable Path key)
      throws IOException {
    try (SSLSocket socket = open(port, certificate, key)) {
      socket
          .getOutputStream()
          .write(
              (request + " HTTP/1.1\r\nHost: here\r\nConnection: close\r\n\r\n")
                  .getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } catch (SSLException | SocketException | SocketTimeoutException e) {
      return "";
    }
  }

  /** Starts a TLS handshake and sends nothing more. */
  static Socket stall(int port) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.getOutputStream().write(new byte[] {0x16, 3, 1, 2, 0, 1});
    return socket;
  }

  /** Sends bytes, and reads until the server closes the connection or goes silent. */
  static void send(int port, byte[] bytes) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(200);
      OutputStream out = socket.getOutputStream();
      out.write(bytes);
      out.flush();
      InputStream in = socket.getInputStream();
      while (in.read() >= 0) {
        // Discard the response.
      }
    } catch (SocketException | SocketTimeoutException e) {
      // Both a reset and a timeout are expected.
    }
  }

  private static SSLSocket open(int port, @Nullable Path certificate, @Nullable Path key)
      throws IOException {
    return open(port, context(certificate, key, new Anybody()));
  }

  private static SSLSocket open(int port, SSLContext context) throws IOException {
    SSLSocket socket =
        (SSLSocket) context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(SILENCE_MILLIS);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {"h2"});
    socket.setSSLParameters(parameters);
    return socket;
  }

  private static SSLContext context(@Nullable Path certificate, @Nullable Path key, Anybody trust)
      throws IOException {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      if (certificate != null && key != null) {
        put(store, certificate, key);
      }
      KeyManagerFactory keys =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(store, new char[0]);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), new TrustManager[] {trust}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }

  private static void put(KeyStore store, Path certificate, Path key)
      throws IOException, GeneralSecurityException {
    try (InputStream in = Files.newInputStream(certificate)) {
      String pem = Files.readString(key).replaceAll("-----[A-Z ]+-----", "");
      store.setKeyEntry(
          "own",
          KeyFactory.getInstance("EC")
              .generatePrivate(new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(pem))),
          new char[0],
          new Certificate[] {CertificateFactory.getInstance("X.509").generateCertificate(in)});
    }
  }

  private static final class Anybody implements X509TrustManager {
    /** The number of full handshakes, in which a server has presented its certificate. */
    final AtomicInteger checks = new AtomicInteger();

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) {
      checks.incrementAndGet();
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
