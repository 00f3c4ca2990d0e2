package io.ratiskv.service.security;

/**
 * The limits that one server imposes on its clients.
 *
 * @param connections the maximum number of connections; more are closed. As many again are allowed
 *     for relayed calls
 * @param streams the maximum number of streams per principal; each client, scan and watch is one.
 *     Anonymous clients have no limit
 * @param requestsPerSecond the rate limit per principal; 0: no limit. Each operation of a batch
 *     counts, and so does each key of a read
 */
public record ClientLimits(int connections, int streams, int requestsPerSecond) {
  /**
   * The defaults, well below a server's capacity. There is no rate limit, because a suitable value
   * depends on the clients.
   */
  public static final ClientLimits DEFAULT = new ClientLimits(10_000, 1_000, 0);

  private static final int MAX = 1_000_000;

  public ClientLimits {
    check("connections", connections, 1);
    check("streams per principal", streams, 1);
    check("requests per second", requestsPerSecond, 0);
  }

  private static void check(String what, int value, int min) {
    if (value < min || value > MAX) {
      throw new IllegalArgumentException(
          "the number of " + what + " must be between " + min + " and " + MAX + ", got " + value);
    }
  }
}
