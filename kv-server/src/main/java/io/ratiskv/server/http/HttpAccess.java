package io.ratiskv.server.http;

import static java.util.Objects.requireNonNull;

import io.ratiskv.service.client.Quotas;
import io.ratiskv.service.security.Credentials;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Security;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/**
 * Access control for the HTTP port, which uses the certificates of the client port. The health
 * endpoints require no certificate, because probes have none. Thread-safe.
 *
 * <p>Also rejects cross-site requests and DNS rebinding, by which another web site could use a
 * visitor's client certificate, or reach a port on the visitor's loopback address.
 */
final class HttpAccess {
  /**
   * Matches IP addresses and names without a dot, which a web site cannot use for DNS rebinding.
   */
  private static final Pattern SAFE_HOST =
      Pattern.compile("(?:[^.:\\[\\]]+|[0-9.]+|\\[[0-9a-fA-F:.]+])(?::[0-9]+)?");

  private final Security security;
  private final @Nullable SSLContext tls;
  private final boolean isLocal;
  private final Set<String> publicPaths;
  private final List<String> hosts;
  private final Quotas quotas;

  /**
   * Creates the access control for one port.
   *
   * @param isLocal whether the port listens on a loopback address
   * @param publicPaths the paths that need no certificate
   * @param hosts additional host names that are accepted without TLS
   */
  HttpAccess(Security security, boolean isLocal, Set<String> publicPaths, List<String> hosts) {
    this.hosts = hosts;
    Credentials credentials = security.clients();
    this.security = security;
    this.tls = credentials == null ? null : credentials.jdkContext();
    this.isLocal = isLocal;
    this.publicPaths = publicPaths;
    this.quotas = new Quotas(security.config().limits(), System::nanoTime);
  }

  /** Returns a connection's TLS engine, or null for plaintext. Client certificates are optional. */
  @Nullable SSLEngine tls(Channel connection) {
    if (tls == null) {
      return null;
    }
    requireNonNull(security.clients()).closeWhenInvalid(connection);
    SSLEngine engine = tls.createSSLEngine();
    engine.setUseClientMode(false);
    engine.setWantClientAuth(security.config().knowsClients());
    return engine;
  }

  /**
   * Returns the error response for a request, or null if it is allowed. Counts data requests
   * against the caller's rate limit.
   */
  @Nullable Answer refusal(NettyCall call) {
    if (security.config().knowsClients()
        && call.caller().equals(Principal.NOBODY)
        && !publicPaths.contains(call.path())) {
      return Answer.text(
          403,
          "this page requires a client certificate from a trusted CA, with exactly one URI"
              + " ratiskv://ROLE/NAME");
    }
    String host = call.header("Host");
    boolean isProbe = publicPaths.contains(call.path()) || call.path().equals("/metrics");
    boolean isOpen = tls == null && !isProbe && (isLocal || call.isForData());
    if (isOpen && host != null && !isTrusted(host)) {
      return Answer.text(
          403,
          "without TLS, the Host header must be an IP address, a name without a dot, or a name in"
              + " the setting http-hosts");
    }
    if (!call.isForData()) {
      return null;
    }
    if (isCrossSite(call, host)) {
      return Answer.text(403, "cross-site requests may not access the data");
    }
    return quotas.tryAcquireRequest(call.caller())
        ? null
        : Answer.text(
            429, "not applied: " + call.caller() + " exceeds its limit of requests per second");
  }

  private boolean isTrusted(String host) {
    String name = host.replaceFirst(":[0-9]+$", "");
    return SAFE_HOST.matcher(host).matches()
        || hosts.stream()
            .anyMatch(each -> each.equalsIgnoreCase(name) || each.equalsIgnoreCase(host));
  }

  /** Returns whether a request is cross-site, judging by headers that a web page cannot forge. */
  private boolean isCrossSite(NettyCall call, @Nullable String host) {
    String site = call.header("Sec-Fetch-Site");
    String origin = call.header("Origin");
    // Origin is only a fallback for old browsers: behind a proxy it may not match the Host header.
    return site == null
        ? origin != null && !origin.equals((tls == null ? "http://" : "https://") + host)
        : !List.of("same-origin", "none").contains(site);
  }
}
