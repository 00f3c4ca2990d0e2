package io.ratiskv.it.security;

import io.ratiskv.cli.x509.Authority;
import io.ratiskv.cli.x509.Certified;
import io.ratiskv.client.Tls;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.service.security.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A directory of certificates from two CAs: one for clients and one for servers. */
final class TlsFolder {
  private static final List<String> HOSTS = List.of("localhost", "127.0.0.1");

  private final Path folder;
  final Authority clients = Authority.create("clients");
  final Authority peers = Authority.create("servers");

  TlsFolder(Path folder) throws IOException {
    this.folder = folder;
    trust("clients-ca", clients);
    trust("peers-ca", peers);
  }

  /** Creates or replaces a file of trusted CA certificates. */
  void trust(String file, Authority... authorities) throws IOException {
    StringBuilder all = new StringBuilder();
    for (Authority authority : authorities) {
      authority.own().write(path("one.crt"), path("one.key"));
      all.append(Files.readString(path("one.crt")));
    }
    Path next = path(file + ".next");
    Files.writeString(next, all);
    Files.move(next, path(file + ".crt"), java.nio.file.StandardCopyOption.REPLACE_EXISTING);
  }

  Path path(String name) {
    return folder.resolve(name);
  }

  /** Issues a server's certificate, and returns the TLS arguments for its ports. */
  List<String> serverArguments(String id) throws IOException {
    certify(peers, "peer", id);
    String certificate = path(id + ".crt").toString();
    String key = path(id + ".key").toString();
    return List.of(
        "--tls-cert",
        certificate,
        "--tls-key",
        key,
        "--tls-ca",
        path("clients-ca.crt").toString(),
        "--peer-tls-cert",
        certificate,
        "--peer-tls-key",
        key,
        "--peer-tls-ca",
        path("peers-ca.crt").toString());
  }

  /** Issues a server's certificate, and returns its security configuration. */
  SecurityConfig server(String id, @Nullable Path rules) throws IOException {
    certify(peers, "peer", id);
    return new SecurityConfig(
        new TlsFiles(path(id + ".crt"), path(id + ".key"), path("clients-ca.crt")),
        new TlsFiles(path(id + ".crt"), path(id + ".key"), path("peers-ca.crt")),
        rules,
        false,
        ClientLimits.DEFAULT);
  }

  /** Issues or replaces a certificate. */
  void certify(Authority authority, String role, String name) throws IOException {
    certify(authority, role, name, Duration.ofHours(1));
  }

  void certify(Authority authority, String role, String name, Duration validity)
      throws IOException {
    authority
        .certify(name, "ratiskv://" + role + "/" + name, HOSTS, validity)
        .write(path(name + ".crt"), path(name + ".key"));
  }

  /** Issues a client certificate, and returns TLS settings that use it and trust the servers. */
  Tls client(Authority authority, String role, String name) throws IOException {
    certify(authority, role, name);
    return tls(name);
  }

  /** Issues a client certificate that expired a minute ago, and returns its TLS settings. */
  Tls expired(String role, String name) throws IOException {
    clients
        .certify(name, "ratiskv://" + role + "/" + name, HOSTS, Duration.ofMinutes(-1))
        .write(path(name + ".crt"), path(name + ".key"));
    return tls(name);
  }

  /** Replaces a certificate with a self-signed one whose key is on the curve P-521. */
  void selfSignWithP521(String name) throws Exception {
    Path file = path(name + ".p12");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-groupname", "secp521r1"));
    command.addAll(List.of("-alias", name, "-dname", "CN=" + name));
    command.addAll(List.of("-keystore", file.toString(), "-storepass", "secret"));
    if (new ProcessBuilder(command).start().waitFor() != 0) {
      throw new IOException("failed: " + command);
    }
    char[] password = "secret".toCharArray();
    KeyStore store = KeyStore.getInstance(file.toFile(), password);
    new Certified(
            (X509Certificate) store.getCertificate(name), (PrivateKey) store.getKey(name, password))
        .write(path(name + ".crt"), path(name + ".key"));
  }

  /** Returns TLS settings that use the certificate and key with the given name. */
  Tls tls(String name) {
    return Tls.trusting(path("peers-ca.crt")).with(path(name + ".crt"), path(name + ".key"));
  }
}
