package io.ratiskv.client.internal.net;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ratiskv.internal.ClientLog;
import io.ratiskv.protocol.Certificates;
import io.ratiskv.protocol.KeyCheck;
import io.ratiskv.protocol.Pem;
import java.io.BufferedReader;
import java.io.FileReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.jspecify.annotations.Nullable;

/** The client's TLS files. The context built from them is cached until one changes. Thread-safe. */
public final class ClientTlsFiles {
  private static final ClientLog LOG = ClientLog.of(ClientTlsFiles.class);

  /** The system property that chooses the TLS implementation: {@code native} or {@code jdk}. */
  static final String PROVIDER = "io.ratiskv.tls.provider";

  private final boolean prefersNative = prefersNative("/proc/self/maps");
  private final KeyCheck keys = new KeyCheck(prefersNative);
  private final List<Path> authorities;
  private final @Nullable Path certificate;
  private final @Nullable Path key;
  private final List<Path> all;

  /** The cached context, built from the file contents in {@link #texts}. */
  private @Nullable SslContext context;

  private List<String> texts = List.of();

  /** The certificate and key in {@link #context}. */
  private Pem.@Nullable Identity identity;

  /** The files' certificate if it is unusable, or else null. It may become valid later. */
  private Pem.@Nullable Identity rejected;

  /**
   * Creates the configuration without reading the files.
   *
   * @param authorities the CA certificate files; empty for the JVM's default trust store
   * @param certificate the client certificate; null for none
   * @param key the certificate's private key; null for none
   * @throws IllegalStateException if the property {@value #PROVIDER} names no usable provider
   */
  public ClientTlsFiles(List<Path> authorities, @Nullable Path certificate, @Nullable Path key) {
    this.authorities = authorities;
    this.certificate = certificate;
    this.key = key;
    all = new ArrayList<>(authorities);
    if (certificate != null && key != null) {
      all.addAll(List.of(certificate, key));
    }
  }

  /**
   * Returns the TLS context for the current contents of the files.
   *
   * @throws UncheckedIOException if a file cannot be loaded
   */
  synchronized SslContext context() {
    try {
      List<String> now = new ArrayList<>();
      for (Path file : all) {
        now.add(Pem.text(file));
      }
      if (context == null
          || (rejected != null && objection(rejected).isEmpty())
          || !now.equals(texts)) {
        context = read();
        texts = now;
      }
      return context;
    } catch (IOException | IllegalArgumentException e) {
      throw new UncheckedIOException(
          "cannot load the TLS files: " + e.getMessage(), new IOException(e));
    }
  }

  private SslContext read() throws IOException {
    SslContextBuilder builder =
        prefersNative
            ? GrpcSslContexts.forClient()
            : GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
    List<X509Certificate> trusted = new ArrayList<>();
    for (Path file : authorities) {
      trusted.addAll(Pem.certificates(file));
    }
    if (!trusted.isEmpty()) {
      builder.trustManager(trusted);
    }
    if (certificate != null && key != null) {
      Pem.Identity own = choose(Pem.identity(certificate, key));
      builder.keyManager(own.key(), own.chain());
    }
    return builder.build();
  }

  /**
   * Chooses the provider.
   *
   * @param mappings the file that lists this process's libraries; it need not exist
   */
  static boolean prefersNative(String mappings) {
    String provider = System.getProperty(PROVIDER, "");
    if (provider.isEmpty()) {
      return isPermanent(SslContext.class.getClassLoader()) && !usesMusl(mappings);
    }
    if (provider.equalsIgnoreCase("jdk")) {
      return false;
    }
    String property = "the system property " + PROVIDER;
    if (!provider.equalsIgnoreCase("native")) {
      throw new IllegalStateException(property + " must be native or jdk, got " + provider);
    }
    if (!OpenSsl.isAvailable()) {
      throw new IllegalStateException(
          property + " is native, but Netty's native TLS library cannot be loaded; set it to jdk",
          OpenSsl.unavailabilityCause());
    }
    return true;
  }

  /**
   * Returns whether a class loader lives as long as the process: that of the class path, or of an
   * executable Spring Boot jar. Netty's native TLS is faster, but its loader is never collected.
   */
  private static boolean isPermanent(@Nullable ClassLoader loader) {
    return loader == null
        || loader.equals(ClassLoader.getSystemClassLoader())
        || loader.getClass().getName().startsWith("org.springframework.boot.loader.");
  }

  /** Netty's native TLS is built for glibc. With musl, loading it crashes the JVM on ARM. */
  private static boolean usesMusl(String mappings) {
    // Unlike a channel, this reader works on an interrupted thread.
    try (BufferedReader lines = new BufferedReader(new FileReader(mappings, ISO_8859_1))) {
      return lines.lines().anyMatch(line -> line.contains("/ld-musl-"));
    } catch (IOException | UncheckedIOException e) {
      return false;
    }
  }

  /** Returns the identity to present: the new one, unless only the previous one is usable. */
  private Pem.Identity choose(Pem.Identity next) {
    Optional<String> problem = objection(next);
    if (problem.isEmpty() || identity == null) {
      identity = next;
      rejected = null;
      return next;
    }
    if (rejected == null) {
      LOG.warn("the certificate {} {}; keeping the previous one", certificate, problem.get());
    }
    rejected = next;
    return identity;
  }

  /** Returns the problem of a new identity, if there is a previous one that has none. */
  private Optional<String> objection(Pem.Identity next) {
    Pem.Identity previous = identity;
    return previous == null
        ? Optional.empty()
        : problem(next).filter(why -> problem(previous).isEmpty());
  }

  private Optional<String> problem(Pem.Identity identity) {
    X509Certificate own = identity.chain().get(0);
    return Certificates.dateProblem(own)
        .or(() -> Certificates.usageProblem(own, Certificates.Side.CLIENT))
        .or(() -> keys.problem(identity));
  }
}
