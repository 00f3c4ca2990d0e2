package io.ratiskv.ratis;

/**
 * Whether a server's state may be used for responses and decisions. It may only in {@link
 * #SERVING}: the service rejects every request in the other phases.
 */
public enum Lifecycle {
  /** A joining server before its first snapshot. The state is a placeholder. */
  EMPTY("this server has not received the data yet"),

  /** A snapshot from the leader is being installed. The state is a placeholder meanwhile. */
  LOADING("this server is loading a snapshot"),

  /**
   * The state is real, but lacks entries from before this server started, joined or was elected.
   */
  REPLAYING(
      "this server has not applied its log yet, which needs a quorum. If the quorum is permanently"
          + " lost, 'kv offline fork-cluster' recovers the log's entries"),

  SERVING("");

  private final String reason;

  Lifecycle(String reason) {
    this.reason = reason;
  }

  /** Returns why the server cannot serve, for an error message; empty for {@link #SERVING}. */
  public String reason() {
    return reason;
  }
}
