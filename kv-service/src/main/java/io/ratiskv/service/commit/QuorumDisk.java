package io.ratiskv.service.commit;

import io.ratiskv.statemachine.database.DiskSpace;
import java.util.Comparator;
import java.util.List;
import java.util.function.BinaryOperator;

/**
 * The disk of a member.
 *
 * @param isOwn whether that member is this server
 */
public record QuorumDisk(String server, boolean isOwn, DiskSpace space) {
  private static final Comparator<QuorumDisk> BY_SPACE =
      Comparator.<QuorumDisk>comparingLong(disk ->
              disk.space.isLow() ? disk.space.free() + disk.space.temporary() : Long.MAX_VALUE)
          .thenComparingLong(disk -> disk.space.maxWriteBytesPerSecond());

  /**
   * Returns the disk that limits the writes: the fullest of the leader and of the quorum with the
   * most space. A follower outside that quorum may fill up and exit.
   *
   * @param followers the voters that respond
   * @param needed how many followers a quorum needs
   */
  public static QuorumDisk limiting(QuorumDisk leader, List<QuorumDisk> followers, int needed) {
    return followers.stream()
        .sorted(BY_SPACE.reversed())
        .limit(needed)
        .reduce(leader, BinaryOperator.minBy(BY_SPACE));
  }

  /** Returns the reason for a client, if this disk is nearly full. */
  String reason() {
    return isOwn
        ? "the leader's disk is nearly full (" + server + ")"
        : "the disk of " + server + ", which the quorum needs, is nearly full";
  }
}
