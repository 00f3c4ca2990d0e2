package io.ratiskv.client.internal.net;

import io.ratiskv.protocol.Headers;
import io.ratiskv.protocol.TypedText;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.io.grpc.Metadata;

/**
 * The address of a server's client port.
 *
 * @param isRelay whether that server is asked to relay calls if it is not the leader
 */
public record Endpoint(String host, int port, boolean isRelay) {
  /** An IPv6 address must be in brackets. */
  private static final Pattern HOST_AND_PORT =
      Pattern.compile(
          "(\\[[^\\p{javaWhitespace}/\\[\\]]+]|[^\\p{javaWhitespace}/\\[\\]:]+):\\d{1,5}");

  private static final int MAX_PORT = 65_535;

  public Endpoint(String host, int port) {
    this(host, port, false);
  }

  /** Returns an endpoint with this address that asks the server to relay calls to the leader. */
  public Endpoint relay() {
    return new Endpoint(host, port, true);
  }

  /** Returns the same address without relaying. */
  public Endpoint direct() {
    return new Endpoint(host, port);
  }

  /** Returns the request headers for a call to this endpoint. */
  public Metadata headers() {
    Metadata headers = new Metadata();
    if (isRelay) {
      headers.put(Headers.RELAY, "1");
    }
    return headers;
  }

  /**
   * Parses {@code host:port} or {@code [v6]:port}, ignoring surrounding whitespace.
   *
   * @throws IllegalArgumentException if the text has another form
   */
  public static Endpoint parse(String typed) {
    String text = TypedText.clean("endpoint", typed);
    if (HOST_AND_PORT.matcher(text).matches()) {
      int colon = text.lastIndexOf(':');
      int port = Integer.parseInt(text.substring(colon + 1));
      if (port >= 1 && port <= MAX_PORT) {
        return new Endpoint(text.substring(0, colon).replace("[", "").replace("]", ""), port);
      }
    }
    throw new IllegalArgumentException(
        "endpoint must be host:port with a port from 1 to " + MAX_PORT + ", got \"" + text + "\"");
  }

  // Handwritten, because a record's generated equals and hashCode are linked at first use, which
  // adds several milliseconds to each "kv get".

  @Override
  public boolean equals(Object other) {
    return other instanceof Endpoint that
        && port == that.port
        && host.equals(that.host)
        && isRelay == that.isRelay;
  }

  @Override
  public int hashCode() {
    return 31 * host.hashCode() + port;
  }

  @Override
  public String toString() {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
