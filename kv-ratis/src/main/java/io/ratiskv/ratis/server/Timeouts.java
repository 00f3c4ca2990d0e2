package io.ratiskv.ratis.server;

import java.time.Duration;
import org.apache.ratis.server.RaftServer;

/**
 * The timeouts of a server, all derived from its election timeout.
 *
 * @param election a follower starts an election after at least this long without a message from the
 *     leader
 */
record Timeouts(Duration election) {
  private static final Duration MAX_HEARTBEAT = Duration.ofMillis(250);

  static Timeouts of(RaftServer.Division division) {
    return new Timeouts(Duration.ofMillis(division.properties().minRpcTimeoutMs()));
  }

  /**
   * The upper end of the randomized election timeout. A leader steps down after this long without a
   * response from a quorum.
   */
  Duration maxElection() {
    return election.multipliedBy(3).dividedBy(2);
  }

  /** A leader survives a pause of the election timeout minus this interval. */
  Duration heartbeat() {
    Duration tenth = election.dividedBy(10);
    return tenth.compareTo(MAX_HEARTBEAT) < 0 ? tenth : MAX_HEARTBEAT;
  }

  /**
   * How long a leader that lost its quorum abstains from elections. A leader whose JVM paused for
   * longer steps down, so this must exceed {@link #maxElection}.
   */
  Duration stepDown() {
    return election.multipliedBy(2);
  }

  /** The deadline of a vote request. */
  Duration request() {
    return atLeastSeconds(3);
  }

  /** How long a joining server may be unresponsive. Starting a JVM alone takes seconds. */
  Duration staging() {
    return atLeastSeconds(10);
  }

  /** A connection without a response for this long is replaced. */
  Duration deadConnection() {
    return atLeastSeconds(1).multipliedBy(3).dividedBy(2);
  }

  /** A leader whose log write takes this long hands over to followers with healthy disks. */
  Duration hungDisk() {
    return atLeastSeconds(2);
  }

  /** A server is not ready while a log entry has been waiting this long to be applied. */
  Duration stall() {
    return atLeastSeconds(5);
  }

  /** That many election timeouts, but no less than that many seconds. */
  private Duration atLeastSeconds(int times) {
    return Duration.ofMillis(times * Math.max(1000, election.toMillis()));
  }
}
