package io.ratiskv.it.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.util.Timestamp;

/** Reads what explains a stall from a server's Ratis, without the server's lock. Thread-safe. */
final class RaftState {
  private RaftState() {}

  /** Returns whether a server leads, or would start an election if its leader fell silent. */
  static boolean canReplaceLeader(RaftServer.Division raft) {
    return raft.getInfo().isLeader()
        || role(raft, "followerState")
            .filter(timer -> ((Thread) timer).isAlive() && suspensions(timer) == 0)
            .isPresent();
  }

  /** Returns whether a leader waits for a new server to catch up. */
  static boolean isStaging(RaftServer.Division raft) {
    return role(raft, "leaderState")
        .map(leader -> Probes.field(leader, "stagingState"))
        .isPresent();
  }

  static String describe(Node node) {
    RaftServer.Division raft = node.raft;
    if (node.isRetired || node.server == null || raft == null) {
      return node + (node.isRetired ? ": retired" : ": starting");
    }
    DivisionInfo info = raft.getInfo();
    return "%s: %s%s, %s%s, term %d, leader %s, flushed %d, committed %d, applied %d, %s, %s"
        .formatted(
            node,
            info.getCurrentRole(),
            info.isLeader() && !info.isLeaderReady() ? " (not ready)" : "",
            info.getLifeCycleState(),
            node.hasCrashed ? " (crashed)" : "",
            info.getCurrentTerm(),
            info.getLeaderId(),
            raft.getRaftLog().getFlushIndex(),
            raft.getRaftLog().getLastCommittedIndex(),
            info.getLastAppliedIndex(),
            Observer.members(raft.getRaftConf()),
            role(raft, "leaderState")
                .map(RaftState::appenders)
                .or(() -> role(raft, "followerState").map(RaftState::timer))
                .orElse("no election timer"));
  }

  private static String appenders(Object leader) {
    List<String> all = new ArrayList<>();
    for (Object sender : (Iterable<?>) Probes.field(leader, "senders")) {
      LogAppender appender = (LogAppender) sender;
      var follower = appender.getFollower();
      all.add(
          "%s%s match %d next %d silent for %d ms"
              .formatted(
                  follower.getId(),
                  appender.isRunning() ? "" : " (stopped)",
                  follower.getMatchIndex(),
                  follower.getNextIndex(),
                  follower.getLastRpcResponseTime().elapsedTimeMs()));
    }
    return "appenders " + all;
  }

  private static String timer(Object timer) {
    return "election timer %s, reset %d ms ago, outstandingOp %d"
        .formatted(
            ((Thread) timer).getState(),
            ((Timestamp) Probes.field(timer, "lastRpcTime")).elapsedTimeMs(),
            suspensions(timer));
  }

  private static int suspensions(Object timer) {
    return ((AtomicInteger) Probes.field(timer, "outstandingOp")).get();
  }

  private static Optional<Object> role(RaftServer.Division raft, String state) {
    return Optional.ofNullable(
        ((AtomicReference<?>) Probes.field(Probes.field(raft, "role"), state)).get());
  }
}
