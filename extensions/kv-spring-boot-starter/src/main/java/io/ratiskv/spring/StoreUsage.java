package io.ratiskv.spring;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.client.Tls;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports how full the store is. */
@FunctionalInterface
interface StoreUsage {
  /** Reports nothing. Used if the application builds its own client, whose servers are unknown. */
  StoreUsage UNKNOWN = Optional::empty;

  /** The size of all data and its limit, as {@code max-data} counts them. */
  record Bytes(long used, long limit) {}

  /** Returns the current figures; empty if no server reports them. May block for some seconds. */
  Optional<Bytes> read();

  /**
   * Returns a source that queries the first ready server among the endpoints.
   *
   * @param cluster the name that the server's cluster must have; empty for any
   */
  static StoreUsage of(String cluster, List<String> endpoints, @Nullable Tls tls) {
    Logger log = LoggerFactory.getLogger(StoreUsage.class);
    return () -> {
      for (String endpoint : endpoints) {
        try (KvAdmin any = KvAdmin.withTimeout(Duration.ofSeconds(2), tls);
            KvAdmin admin = any.forCluster(cluster, 0)) {
          ServerStatus status = admin.status(endpoint);
          if (status.ready() && status.data().sizeLimit() > 0) {
            return Optional.of(new Bytes(status.data().size(), status.data().sizeLimit()));
          }
        } catch (KvException e) {
          log.debug("No status from {}", endpoint, e);
        }
      }
      return Optional.empty();
    };
  }
}
