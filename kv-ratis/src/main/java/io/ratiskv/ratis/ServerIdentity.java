package io.ratiskv.ratis;

import java.util.regex.Pattern;

/**
 * The names by which a server is known: its cluster's, and its own within the cluster. Each has 1
 * to 255 visible ASCII characters other than the backslash.
 */
public record ServerIdentity(String cluster, String server) {
  private static final Pattern NAME = Pattern.compile("[!-\\[\\]-~]{1,255}");

  /**
   * Checks the names.
   *
   * @throws IllegalArgumentException naming the one that is wrong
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
