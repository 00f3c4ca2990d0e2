package io.ratiskv.service.security;

/**
 * The limits for clients of one server.
 *
 * @param connections the most connections; further ones are refused at their first call
 * @param streams the most streams of one principal; each client has one. Anonymous clients have no
 *     limit
 * @param requestsPerSecond the most requests of one principal in a second; 0: no limit. A batch of
 *     writes is one request, and so is a read of several keys
 */
public record ClientLimits(int connections, int streams, int requestsPerSecond) {
  /**
   * Much less than a server can handle. Without knowledge of the clients, the rate has no limit.
   */
  public static final ClientLimits DEFAULT = new ClientLimits(10_000, 1_000, 0);

  private static final int MOST = 1_000_000;

  public ClientLimits {
    check("connections", connections, 1);
    check("streams per principal", streams, 1);
    check("requests per second", requestsPerSecond, 0);
  }

  private static void check(String what, int value, int least) {
    if (value < least || value > MOST) {
      throw new IllegalArgumentException(
          "the number of "
              + what
              + " must be between "
              + least
              + " and "
              + MOST
              + ", got "
              + value);
    }
  }
}
