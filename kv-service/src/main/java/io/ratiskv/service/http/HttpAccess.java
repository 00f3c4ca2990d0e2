package io.ratiskv.service.http;

import io.ratiskv.service.client.Quotas;
import io.ratiskv.service.monitor.Answer;
import io.ratiskv.service.security.Credentials;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Security;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * Who may see what at an HTTP port. It has the certificates of the port for clients. Some pages are
 * open to all, because a probe has no certificate. Any thread may call.
 *
 * <p>Refuses what a page of another web site asks with the rights of the person who looks at it:
 * with his certificate, or from his machine to a port on its loopback address.
 */
final class HttpAccess {
  /** An address, or a name without a dot. Any site could let another name point to this server. */
  private static final Pattern SAFE_HOST =
      Pattern.compile("(?:[^.:\\[\\]]+|[0-9.]+|\\[[0-9a-fA-F:.]+])(?::[0-9]+)?");

  private final Security security;
  private final @Nullable SSLContext tls;
  private final boolean isLocal;
  private final Set<String> forAll;
  private final List<String> hosts;
  private final Quotas quotas;

  /**
   * @param isLocal whether only this machine reaches the port
   * @param forAll the paths that need no certificate
   * @param hosts further host names that may be used without TLS
   */
  HttpAccess(Security security, boolean isLocal, Set<String> forAll, List<String> hosts) {
    this.hosts = hosts;
    Credentials credentials = security.clients();
    this.security = security;
    this.tls = credentials == null ? null : credentials.javaContext();
    this.isLocal = isLocal;
    this.forAll = forAll;
    this.quotas = new Quotas(security.config().limits(), System::nanoTime);
  }

  /** TLS for a connection; null: plain text. A client without a certificate still connects. */
  @Nullable SSLEngine tls() {
    if (tls == null) {
      return null;
    }
    SSLEngine engine = tls.createSSLEngine();
    engine.setUseClientMode(false);
    engine.setWantClientAuth(security.config().knowsClients());
    return engine;
  }

  /** Counts a request. Returns null if it may be answered, or else the answer that says why not. */
  @Nullable Answer refusal(NettyCall call) {
    if (security.config().knowsClients()
        && call.caller().equals(Principal.NOBODY)
        && !forAll.contains(call.path())) {
      return Answer.text(
          403,
          "this page requires a client certificate from a trusted CA, with exactly one URI"
              + " ratiskv://ROLE/NAME");
    }
    String host = call.header("Host");
    boolean isProbe = forAll.contains(call.path()) || call.path().equals("/metrics");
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
    if (isFromElsewhere(call, host)) {
      return Answer.text(403, "cross-site requests may not access the data");
    }
    return quotas.takesRequest(call.caller())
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

  /** Browsers send these headers themselves; pages can't change them. */
  private boolean isFromElsewhere(NettyCall call, @Nullable String host) {
    String site = call.header("Sec-Fetch-Site");
    String origin = call.header("Origin");
    // An old browser sends only the origin. Behind a proxy that differs from what we see.
    return site == null
        ? origin != null && !origin.equals((tls == null ? "http://" : "https://") + host)
        : !List.of("same-origin", "none").contains(site);
  }
}
