package io.ratiskv.protocol;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;

/** Resolves host names with the JDK's resolver, whatever characters they contain. */
public final class HostNames {
  private HostNames() {}

  /**
   * Resolves an endpoint, which can block for seconds.
   *
   * @param endpoint {@code host:port}, with an IPv6 address in brackets
   * @return all addresses of the host, with the port
   * @throws UnknownHostException with a human-readable message, if the endpoint is malformed or its
   *     host cannot be resolved
   */
  public static List<InetSocketAddress> addresses(String endpoint) throws UnknownHostException {
    int colon = Math.max(endpoint.lastIndexOf(':'), 0);
    String host = endpoint.substring(0, colon);
    try {
      int port = Integer.parseInt(endpoint.substring(colon + 1));
      return Arrays.stream(InetAddress.getAllByName(host))
          .map(address -> new InetSocketAddress(address, port))
          .toList();
    } catch (UnknownHostException e) {
      throw new UnknownHostException("cannot resolve the host name " + host);
    } catch (IllegalArgumentException e) {
      throw new UnknownHostException(endpoint + " is not host:port");
    }
  }
}
