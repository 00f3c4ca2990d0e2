package io.ratiskv.client.internal.net;

import io.ratiskv.protocol.TypedText;
import java.util.regex.Pattern;

/** The address of a server's client port. */
public record Endpoint(String host, int port) {
  /** An IPv6 address stands in brackets. */
  private static final Pattern HOST_AND_PORT =
      Pattern.compile(
          "(\\[[^\\p{javaWhitespace}/\\[\\]]+]|[^\\p{javaWhitespace}/\\[\\]:]+):\\d{1,5}");

  private static final int MAX_PORT = 65_535;

  /**
   * Reads {@code host:port}, or {@code [v6]:port}, perhaps between blanks.
   *
   * @throws IllegalArgumentException if it is anything else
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

  // Java makes a record's own equals and hashCode at their first use. That takes each "kv get" some
  // milliseconds.

  @Override
  public boolean equals(Object other) {
    return other instanceof Endpoint that && port == that.port && host.equals(that.host);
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
