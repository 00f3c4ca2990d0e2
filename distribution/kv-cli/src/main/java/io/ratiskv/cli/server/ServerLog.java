package io.ratiskv.cli.server;

/**
 * Sets the level and the format of the log, unless the user has; see {@code LogConfiguration}. To
 * be called before anything has logged.
 */
public final class ServerLog {
  private ServerLog() {}

  /** For servers. */
  public static void turnUp() {
    System.getProperties().putIfAbsent("kv.log.level", "INFO");
  }

  /** For servers that are stopped on purpose, and would warn of each other. */
  public static void turnDown() {
    System.getProperties().putIfAbsent("kv.log.level", "ERROR");
  }

  /** Logs a JSON object a line. */
  static void useJson() {
    System.getProperties().putIfAbsent("kv.log.format", "json");
  }
}
