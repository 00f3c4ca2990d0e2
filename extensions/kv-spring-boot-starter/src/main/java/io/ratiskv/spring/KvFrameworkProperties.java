package io.ratiskv.spring;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The settings for what Spring and its libraries store in the cluster.
 *
 * @param leaderRoles Roles for which this application takes part in leader elections. The results
 *     are published as Spring Integration events.
 * @param trustedPackages Packages whose classes may be in caches and web sessions, in addition to
 *     the application's own and the data classes of Java, Spring and Hibernate.
 * @param cache Caches for Spring's caching annotations.
 */
@ConfigurationProperties("ratiskv")
record KvFrameworkProperties(
    @DefaultValue List<String> leaderRoles,
    @DefaultValue List<String> trustedPackages,
    @DefaultValue Cache cache) {
  /**
   * Caches for Spring's caching annotations.
   *
   * @param timeToLive TTL of cache entries. The default is 10 minutes.
   * @param maxSize Size limit of all caches of the application together. The default is a quarter
   *     of the store's limit.
   */
  record Cache(@Nullable Duration timeToLive, @Nullable DataSize maxSize) {
    Cache {
      if (maxSize != null && maxSize.toBytes() < 1) {
        throw new IllegalArgumentException(
            "ratiskv.cache.max-size must be positive, got " + maxSize);
      }
    }
  }
}
