package io.ratiskv.server.config;

/** How a server is run, which decides what its start requires. */
public enum Deployment {
  /** By an operator. A new cluster waits for {@code kv init}, unless it is all on loopback. */
  STANDALONE,

  /** Inside an application or a test. A new cluster starts once all of its servers run. */
  EMBEDDED,

  /**
   * By {@code kv dev} or a similar command. Like {@link #STANDALONE}, but the data directory may
   * stay accessible to other users.
   */
  DEVELOPMENT
}
