package io.ratiskv.server.config;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.regex.Pattern;

/**
 * One server of a cluster. Its text form is {@code ID=HOST:PORT/HOST:PORT}: the client address,
 * then the peer address. If the peer address is omitted, it is the client port plus 100 on the same
 * host.
 *
 * @param id its name in the cluster: 1 to 64 letters, digits, dots, hyphens and underscores
 * @param client where clients connect
 * @param raft where the other servers connect
 */
public record Member(String id, Endpoint client, Endpoint raft) {
  private static final Pattern ID = Pattern.compile("[A-Za-z0-9._-]{1,64}");

  /** The default peer port is the client port plus this offset. */
  private static final int RAFT_OFFSET = 100;

  public Member {
    if (!ID.matcher(id).matches()) {
      throw new IllegalArgumentException(
          "server ID must be 1 to 64 letters, digits, dots, hyphens or underscores, got '%s'"
              .formatted(id));
    }
  }

  /**
   * Parses a member's text form, with or without the peer address.
   *
   * @throws IllegalArgumentException if the text is invalid; the message quotes it and gives the
   *     reason
   */
  public static Member parse(String text) {
    int equals = text.indexOf('=');
    int slash = text.indexOf('/', equals + 1);
    if (equals < 0) {
      throw new IllegalArgumentException(
          "'" + text + "' is not ID=HOST:PORT/HOST:PORT (client address, then peer address)");
    }
    try {
      Endpoint client =
          Endpoint.parse(text.substring(equals + 1, slash < 0 ? text.length() : slash));
      Endpoint raft =
          slash < 0
              ? new Endpoint(client.host(), client.port() + RAFT_OFFSET)
              : Endpoint.parse(text.substring(slash + 1));
      return new Member(text.substring(0, equals), client, raft);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("'" + text + "': " + e.getMessage(), e);
    }
  }

  /** Creates a member from endpoints in the form {@code HOST:PORT}. */
  public static Member of(String id, String client, String raft) {
    return new Member(id, Endpoint.parse(client), Endpoint.parse(raft));
  }

  @Override
  public String toString() {
    return id + "=" + client + "/" + raft;
  }

  /** A host and a port. */
  public record Endpoint(String host, int port) {
    private static final Pattern HOST = Pattern.compile("[^\\s:/\\[\\]]+|\\[[0-9A-Fa-f:.%]+]");

    public Endpoint {
      if (!HOST.matcher(host).matches()) {
        throw new IllegalArgumentException(
            "'%s' is not a host name, an IPv4 address, or an IPv6 address in brackets"
                .formatted(host));
      }
      if (port < 1 || port > 65_535) {
        throw new IllegalArgumentException(
            "port for " + host + " must be between 1 and 65535, got " + port);
      }
    }

    /** Parses {@code host:port}. An IPv6 address must be in brackets. */
    public static Endpoint parse(String text) {
      int colon = text.lastIndexOf(':');
      try {
        if (colon > 0) {
          return new Endpoint(
              text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
        }
      } catch (NumberFormatException e) {
        throw new IllegalArgumentException("'" + text + "' has no port number after the colon", e);
      }
      throw new IllegalArgumentException("'" + text + "' is not host:port");
    }

    public InetSocketAddress address() {
      return new InetSocketAddress(host, port);
    }

    /** Returns whether the host resolves to a loopback address; false if it does not resolve. */
    public boolean isLoopback() {
      InetAddress resolved = address().getAddress();
      return resolved != null && resolved.isLoopbackAddress();
    }

    @Override
    public String toString() {
      return host + ":" + port;
    }
  }
}
