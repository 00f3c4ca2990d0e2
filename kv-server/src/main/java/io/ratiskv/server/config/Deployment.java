package io.ratiskv.server.config;

/** How a server is run, which decides what it serves and what its start requires. */
public enum Deployment {
  /** By an operator. */
  STANDALONE,

  /** Inside an application or a test. Its HTTP port serves no keys. */
  EMBEDDED,

  /**
   * By {@code kv dev} or a similar command. Like {@link #STANDALONE}, but the data directory may
   * stay accessible to other users.
   */
  DEVELOPMENT
}
