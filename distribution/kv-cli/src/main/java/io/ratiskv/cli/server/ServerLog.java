package io.ratiskv.cli.server;

/**
 * Sets the log level and format, unless the user has set them; see {@code LogConfiguration}. Must
 * be called before anything is logged.
 */
public final class ServerLog {
  private ServerLog() {}

  /** Sets the level to INFO, for long-running servers. */
  public static void useInfoLevel() {
    System.getProperties().putIfAbsent("kv.log.level", "INFO");
  }

  /**
   * Sets the level to ERROR, for servers that are stopped on purpose and would warn about each
   * other.
   */
  public static void useErrorLevel() {
    System.getProperties().putIfAbsent("kv.log.level", "ERROR");
  }

  /** Switches the log to one JSON object per line. */
  static void useJson() {
    System.getProperties().putIfAbsent("kv.log.format", "json");
  }
}
