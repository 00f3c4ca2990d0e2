package io.ratiskv.protocol;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;

/** Finds the addresses of a host name as Java does, whatever characters the name has. */
public final class HostNames {
  private HostNames() {}

  /**
   * Asks the system, which can take seconds.
   *
   * @param endpoint {@code host:port}; an IPv6 address stands in brackets
   * @return all addresses of the host, with the port
   * @throws UnknownHostException if there are none; the message is for a person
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
