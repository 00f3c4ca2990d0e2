package io.ratiskv.spring;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Tls;
import io.ratiskv.protocol.TypedText;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The settings of the client.
 *
 * @param endpoints Servers of the cluster, each as host:port. The default is those of "kv dev".
 * @param cluster Name of the cluster. Servers of another cluster are rejected.
 * @param timeout Timeout of each call.
 * @param closeTimeout How long the application waits for pending calls at shutdown.
 * @param maxPendingOperations Maximum number of pending asynchronous calls. Further ones fail.
 * @param maxPendingBytes Maximum size of the keys and values in pending asynchronous calls.
 * @param healthKey Key that the health check reads. It does not need to exist, but the client must
 *     have permission to read it.
 * @param tls Files for TLS. Without them, the client uses plaintext.
 */
@ConfigurationProperties("ratiskv")
public record KvProperties(
    @DefaultValue({"127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"}) List<String> endpoints,
    @DefaultValue("") String cluster,
    @DefaultValue("10s") Duration timeout,
    @DefaultValue("5s") Duration closeTimeout,
    @DefaultValue("16384") int maxPendingOperations,
    @DefaultValue("64MB") DataSize maxPendingBytes,
    @DefaultValue("health") String healthKey,
    @Nullable TlsFiles tls) {
  /** The longest timeout of a health check; long enough for a leader failover. */
  private static final Duration MAX_HEALTH_TIMEOUT = Duration.ofSeconds(5);

  /** Removes whitespace around the health key, including invisible characters. */
  public KvProperties {
    healthKey = clean("health-key", healthKey);
  }

  /** Reads the health key, and returns the failure; empty if a quorum served the read. */
  Optional<KvException> failure(KvClient kv) {
    try {
      var _ =
          kv.withTimeout(timeout.compareTo(MAX_HEALTH_TIMEOUT) < 0 ? timeout : MAX_HEALTH_TIMEOUT)
              .get(healthKey);
      return Optional.empty();
    } catch (KvException e) {
      return Optional.of(e);
    }
  }

  private static String clean(String name, String text) {
    return TypedText.clean("ratiskv." + name, text);
  }

  private static @Nullable Path clean(String name, @Nullable Path path) {
    return path == null ? null : Path.of(clean(name, path.toString()));
  }

  /**
   * TLS files in PEM format.
   *
   * @param authorities CA certificates that the client trusts. The default is Java's trust store.
   * @param certificate The client's certificate, if it has one.
   * @param key The private key of the certificate.
   */
  public record TlsFiles(
      @Nullable Path authorities, @Nullable Path certificate, @Nullable Path key) {
    /** Removes whitespace around the paths. */
    public TlsFiles {
      authorities = clean("tls.authorities", authorities);
      certificate = clean("tls.certificate", certificate);
      key = clean("tls.key", key);
    }

    Tls files() {
      return Tls.of(authorities, certificate, key);
    }
  }

  StoreUsage storeUsage(List<String> servers) {
    List<String> cleaned = servers.stream().map(server -> clean("endpoints", server)).toList();
    return StoreUsage.of(cluster, cleaned, tls == null ? null : tls.files());
  }

  KvClientBuilder builder() {
    KvClientBuilder builder =
        KvClient.builder()
            .endpoints(endpoints)
            .cluster(cluster)
            .timeout(timeout)
            .closeTimeout(closeTimeout)
            .maxPendingOperations(maxPendingOperations)
            .maxPendingBytes(maxPendingBytes.toBytes());
    return tls == null ? builder : builder.tls(tls.files());
  }
}
