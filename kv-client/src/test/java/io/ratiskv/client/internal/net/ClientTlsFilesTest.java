package io.ratiskv.client.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.JdkSslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientTlsFilesTest {
  @TempDir Path directory;

  /** The context is cached because building it takes longer than connecting. */
  @Test
  void theTlsContextIsRebuiltOnlyWhenAFileChanges() throws Exception {
    Path file = Files.writeString(directory.resolve("ca.crt"), certificate());
    ClientTlsFiles tls = new ClientTlsFiles(List.of(file), null, null);
    SslContext first = tls.context();
    assertThat(tls.context()).isSameAs(first);

    Files.writeString(file, "half");
    assertThatThrownBy(tls::context).isInstanceOf(UncheckedIOException.class);

    Files.writeString(file, certificate() + "\n");
    assertThat(tls.context()).isNotSameAs(first);
  }

  @Test
  void aSystemPropertyChoosesTheTlsProvider() {
    assertThat(contextWith("jdk")).isInstanceOf(JdkSslContext.class);
    if (OpenSsl.isAvailable()) {
      assertThat(contextWith("native")).isInstanceOf(OpenSslContext.class);
    } else {
      assertThatThrownBy(() -> contextWith("native")).hasMessageContaining("cannot be loaded");
    }
    assertThatThrownBy(() -> contextWith("fast"))
        .hasMessageEndingWith("io.ratiskv.tls.provider must be native or jdk, got fast");
  }

  @Test
  void withMuslTheNativeLibraryIsUsedOnlyOnRequest(@TempDir Path proc) throws Exception {
    String line = "ffff8e1c0000-ffff8e262000 r-xp 00000000 00:3b 1054  ";
    Path glibc = Files.writeString(proc.resolve("debian"), line + "/usr/lib/libc.so.6\n");
    Path musl = Files.writeString(proc.resolve("alpine"), line + "/lib/ld-musl-aarch64.so.1\n");

    assertThat(ClientTlsFiles.prefersNative(glibc.toString())).isTrue();
    assertThat(ClientTlsFiles.prefersNative(proc.resolve("absent").toString())).isTrue();
    assertThat(ClientTlsFiles.prefersNative(musl.toString())).isFalse();
    if (OpenSsl.isAvailable()) {
      System.setProperty(ClientTlsFiles.PROVIDER, "native");
      try {
        assertThat(ClientTlsFiles.prefersNative(musl.toString())).isTrue();
      } finally {
        System.clearProperty(ClientTlsFiles.PROVIDER);
      }
    }
  }

  private static SslContext contextWith(String provider) {
    System.setProperty(ClientTlsFiles.PROVIDER, provider);
    try {
      return new ClientTlsFiles(List.of(), null, null).context();
    } finally {
      System.clearProperty(ClientTlsFiles.PROVIDER);
    }
  }

  /** Returns a certificate from the JVM's default trust store, in PEM format. */
  private static String certificate() throws Exception {
    Path cacerts = Path.of(System.getProperty("java.home"), "lib", "security", "cacerts");
    KeyStore trusted = KeyStore.getInstance(cacerts.toFile(), (char[]) null);
    String alias = Collections.list(trusted.aliases()).get(0);
    return "-----BEGIN CERTIFICATE-----\n"
        + Base64.getMimeEncoder().encodeToString(trusted.getCertificate(alias).getEncoded())
        + "\n-----END CERTIFICATE-----\n";
  }
}
