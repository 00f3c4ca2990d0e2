package io.ratiskv.server.config;

import io.ratiskv.service.security.SecurityConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that unauthenticated ports listen on a loopback address only. These are ports without TLS,
 * and ports that require no client certificate. {@code --insecure-plain-text} allows them on any
 * address.
 */
public final class PlainText {
  private static final Logger LOG = LoggerFactory.getLogger(PlainText.class);

  private PlainText() {}

  /**
   * Checks all ports. The HTTP port shares the TLS settings of the client port.
   *
   * @throws IllegalArgumentException if a port is exposed; the message names it and the remedy
   */
  public static void check(ServerConfig config) {
    SecurityConfig security = config.security();
    Member.Endpoint ratisAdmin = config.ratisAdmin();
    if (ratisAdmin != null && !security.knowsClients() && !ratisAdmin.isLoopback()) {
      throw new IllegalArgumentException(
          "the Ratis admin port "
              + ratisAdmin
              + " needs --tls-cert, --tls-key and --tls-ca, or a loopback address");
    }
    if (config.redis() != null && security.clients() != null) {
      throw new IllegalArgumentException(
          "the Redis port "
              + config.redis()
              + " cannot be enabled on a server with TLS, because Redis clients would bypass"
              + " certificate checks. Run 'kv redis' as a sidecar of the application instead,"
              + " with a certificate that has the required permissions");
    }
    List<Member.Endpoint> clients =
        onNetwork(config.clientListener(), config.redis(), config.http());
    List<Member.Endpoint> open = new ArrayList<>(security.clients() == null ? clients : List.of());
    if (security.peers() == null) {
      open.addAll(onNetwork(config.peerListener()));
    }
    if (!open.isEmpty()) {
      rejectOrWarn(
          security,
          "without TLS, "
              + open
              + " would be open to the network: anyone could read and modify all data. Configure"
              + " certificates (--tls-cert and --tls-key for clients; --peer-tls-cert,"
              + " --peer-tls-key and --peer-tls-ca for peers)",
          "plaintext at " + open);
    } else if (!clients.isEmpty() && !security.knowsClients()) {
      // TLS without client certificates encrypts the traffic, but admits any client.
      rejectOrWarn(
          security,
          "without --tls-ca, clients need no certificate at "
              + clients
              + ": anyone on the network can read and modify all data and the cluster membership."
              + " Specify the CA for client certificates",
          "clients need no certificate at " + clients);
    }
  }

  private static List<Member.Endpoint> onNetwork(Member.@Nullable Endpoint... ports) {
    return Stream.of(ports).filter(port -> port != null && !port.isLoopback()).toList();
  }

  private static void rejectOrWarn(SecurityConfig security, String refusal, String warning) {
    if (!security.plainTextAllowed()) {
      throw new IllegalArgumentException(refusal + ", or allow it with --insecure-plain-text");
    }
    LOG.warn(
        "INSECURE: {}: anyone on the network can read and modify all data and the cluster"
            + " membership",
        warning);
  }
}
