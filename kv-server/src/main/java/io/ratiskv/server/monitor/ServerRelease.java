package io.ratiskv.server.monitor;

import static java.util.Objects.requireNonNullElse;

import io.ratiskv.server.config.ServerConfig;
import org.slf4j.LoggerFactory;

/** The release of this server. */
public final class ServerRelease {
  /** The version in the jar's manifest, such as "0.14.0"; "unknown" if there is none. */
  public static final String NAME =
      requireNonNullElse(ServerRelease.class.getPackage().getImplementationVersion(), "unknown");

  private ServerRelease() {}

  /** Logs the release with what a server is about to do, such as "starting". */
  public static void log(String action, ServerConfig config) {
    LoggerFactory.getLogger(ServerRelease.class)
        .info(
            "Ratis KV {} on Java {}: {} server {} of cluster {}",
            NAME,
            Runtime.version(),
            action,
            config.id(),
            config.cluster());
  }
}
