package io.ratiskv.ratis;

import java.util.regex.Pattern;

/**
 * A server's cluster name and server id. Each has 1 to 255 visible ASCII characters other than the
 * backslash.
 */
public record ServerIdentity(String cluster, String server) {
  private static final Pattern NAME = Pattern.compile("[!-\\[\\]-~]{1,255}");

  /**
   * Validates both names.
   *
   * @throws IllegalArgumentException if a name is invalid; the message says which
   */
  public ServerIdentity {
    check("cluster", cluster);
    check("server", server);
  }

  private static void check(String what, String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          what + ": expected 1 to 255 visible ASCII characters other than \\, found " + name);
    }
  }

  @Override
  public String toString() {
    return "server " + server + " of cluster " + cluster;
  }
}
