package io.ratiskv.client.internal.net;

import io.ratiskv.protocol.Pem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.jspecify.annotations.Nullable;

/** The client's files for TLS. What they say is used until one changes. Thread-safe. */
public final class TlsFiles {
  private final List<Path> authorities;
  private final @Nullable Path certificate;
  private final @Nullable Path key;
  private final List<Path> all;

  /** Made of these texts. */
  private @Nullable SslContext context;

  private List<String> texts = List.of();

  /**
   * @param authorities none for those that Java trusts
   * @param certificate null for none, as the key
   */
  public TlsFiles(List<Path> authorities, @Nullable Path certificate, @Nullable Path key) {
    this.authorities = authorities;
    this.certificate = certificate;
    this.key = key;
    all = new ArrayList<>(authorities);
    if (certificate != null && key != null) {
      all.addAll(List.of(certificate, key));
    }
  }

  /**
   * Returns what the files say.
   *
   * @throws UncheckedIOException if one can't be used
   */
  synchronized SslContext context() {
    try {
      List<String> now = new ArrayList<>();
      for (Path file : all) {
        now.add(Pem.text(file));
      }
      if (context == null || !now.equals(texts)) {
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
    SslContextBuilder builder = GrpcSslContexts.forClient();
    List<X509Certificate> trusted = new ArrayList<>();
    for (Path file : authorities) {
      trusted.addAll(Pem.certificates(file));
    }
    if (!trusted.isEmpty()) {
      builder.trustManager(trusted);
    }
    if (certificate != null && key != null) {
      Pem.Identity own = Pem.identity(certificate, key);
      builder.keyManager(own.key(), own.chain());
    }
    return builder.build();
  }
}
