package io.ratiskv.service.security;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The identity in a certificate. The certificate has exactly one URI {@code ratiskv:ROLE/NAME}
 * among its subject alternative names, for example {@code ratiskv:client/billing}. The form {@code
 * ratiskv://} is accepted too, but some CAs then treat the role as a host name and refuse to sign.
 *
 * <p>The role is in a URI because CAs put departments in the subject's OU, and some let the
 * applicant choose it.
 *
 * @param name 1 to 64 letters, digits, dots, hyphens and underscores; empty for {@link #NOBODY}
 */
public record Principal(Role role, String name) {
  /** The anonymous principal: a client without a certificate, on a port that requires none. */
  public static final Principal NOBODY = new Principal(Role.ANONYMOUS, "");

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");
  private static final String SCHEME = "ratiskv:";
  private static final Pattern URI = Pattern.compile("ratiskv:(?://)?([a-z-]+)/([^/]+)");

  /** The type of a subject alternative name that is a URI; RFC 5280, GeneralName. */
  private static final int URI_NAME = 6;

  /** Returns a certificate's principal; empty unless it has exactly one valid ratiskv URI. */
  public static Optional<Principal> of(X509Certificate certificate) {
    Collection<List<?>> names;
    try {
      names = certificate.getSubjectAlternativeNames();
    } catch (CertificateParsingException e) {
      return Optional.empty();
    }
    if (names == null) {
      return Optional.empty();
    }
    List<String> uris =
        names.stream()
            .filter(name -> name.get(0).equals(URI_NAME))
            .map(name -> (String) name.get(1))
            .filter(uri -> uri.startsWith(SCHEME))
            .toList();
    return uris.size() == 1 ? parse(uris.get(0)) : Optional.empty();
  }

  /** Returns the remote principal of a TLS session; empty without a certificate that has a role. */
  public static Optional<Principal> ofSession(@Nullable SSLSession session) {
    if (session == null) {
      return Optional.empty();
    }
    try {
      return of((X509Certificate) session.getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException e) {
      return Optional.empty();
    }
  }

  /** Parses what {@link #id} returns; empty if it is invalid or anonymous. */
  public static Optional<Principal> ofId(String id) {
    return parse(SCHEME + id);
  }

  private static Optional<Principal> parse(String uri) {
    Matcher matcher = URI.matcher(uri);
    if (!matcher.matches() || !isName(matcher.group(2))) {
      return Optional.empty();
    }
    return Role.parse(matcher.group(1)).map(role -> new Principal(role, matcher.group(2)));
  }

  /** Returns whether the text is a valid principal name. */
  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }

  /** Returns the id that sessions record, such as {@code client/billing}; empty if anonymous. */
  public String id() {
    return role == Role.ANONYMOUS ? "" : role + "/" + name;
  }

  @Override
  public String toString() {
    return role == Role.ANONYMOUS ? "anonymous" : id();
  }
}
