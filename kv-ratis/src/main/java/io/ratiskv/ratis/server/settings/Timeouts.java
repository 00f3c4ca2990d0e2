package io.ratiskv.ratis.server.settings;

import java.time.Duration;
import org.apache.ratis.server.RaftServer;

/**
 * The timeouts of a server, all derived from its election timeout.
 *
 * @param election a follower starts an election after at least this long without a message from the
 *     leader
 */
public record Timeouts(Duration election) {
  private static final Duration MAX_HEARTBEAT = Duration.ofMillis(250);

  public static Timeouts of(RaftServer.Division division) {
    return new Timeouts(Duration.ofMillis(division.properties().minRpcTimeoutMs()));
  }

  /**
   * Returns the upper bound of the randomized election timeout. A leader steps down after this long
   * without a response from a quorum.
   */
  public Duration maxElection() {
    return election.multipliedBy(3).dividedBy(2);
  }

  /**
   * Returns the heartbeat interval. A leader survives a pause of the election timeout minus this.
   */
  public Duration heartbeat() {
    Duration tenth = election.dividedBy(10);
    return tenth.compareTo(MAX_HEARTBEAT) < 0 ? tenth : MAX_HEARTBEAT;
  }

  /**
   * Returns how long a leader that lost its quorum abstains from elections. A leader whose JVM
   * paused for longer steps down, so this must exceed {@link #maxElection}.
   */
  Duration stepDown() {
    return election.multipliedBy(2);
  }

  /**
   * Returns how long a leader sends a follower nothing, not even heartbeats, after repeated errors.
   * Ratis adds up to a half, and the sum must stay well below the election timeout.
   */
  Duration backoff() {
    return heartbeat().multipliedBy(3);
  }

  /** Returns the deadline of a vote request. */
  public Duration request() {
    return atLeastSeconds(3);
  }

  /** Returns how long a joining server may be unresponsive. Starting a JVM alone takes seconds. */
  public Duration staging() {
    return atLeastSeconds(10);
  }

  /** Returns how long a connection may go without a response before it is replaced. */
  public Duration deadConnection() {
    return atLeastSeconds(1).multipliedBy(3).dividedBy(2);
  }

  /**
   * Returns how long a leader's log write may take before it transfers leadership to a follower
   * with a healthy disk.
   */
  public Duration hungDisk() {
    return atLeastSeconds(2);
  }

  /** Returns how long an entry may wait to be applied before the server reports not ready. */
  public Duration stall() {
    return atLeastSeconds(5);
  }

  /** Returns {@code times} election timeouts, but at least {@code times} seconds. */
  private Duration atLeastSeconds(int times) {
    return Duration.ofMillis(times * Math.max(1000, election.toMillis()));
  }
}
