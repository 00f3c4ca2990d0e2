package io.ratiskv.ratis.server.election;

import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.ratis.RatisInternals.Call;
import io.ratiskv.ratis.RatisVersion;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.MemoizedSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes a leader that is elected during a membership change commit the joint configuration before
 * it appends the new one (Raft paper, section 6).
 *
 * <p>In Ratis, a leader's first entry has only the new members ({@code
 * LeaderStateImpl.StartupLogEntry}). If one member replaces another, a majority of the new members
 * then commits entries, while a majority of the old ones can still elect another leader. This class
 * puts the old members into that entry too. Once it is committed, Ratis completes the change.
 */
final class JointConsensus {
  private JointConsensus() {}

  /**
   * Runs the call that makes a server the leader. The caller must hold the server's lock.
   *
   * @throws IllegalStateException if Ratis does not append its first entry as expected. The server
   *     has then been halted
   */
  static @Nullable Object keep(RaftServer.Division server, Call becomeLeader) throws Throwable {
    RaftConfiguration joint = server.getRaftConf();
    if (joint.getPreviousPeers().isEmpty()) {
      return becomeLeader.proceed();
    }
    AtomicBoolean isFirst = new AtomicBoolean(true);
    RaftLog log =
        RatisInternals.intercept(
            RaftLog.class,
            server.getRaftLog(),
            call -> {
              if (isFirst.get() && call.name().startsWith("append")) {
                if (call.arguments().size() != 2
                    || !(call.arguments().get(1) instanceof RaftConfiguration appended)) {
                  throw halt(server, "with an unknown call of RaftLog." + call.name());
                }
                RatisInternals.set(appended, "oldConf", RatisInternals.get(joint, "oldConf"));
                isFirst.set(false);
              }
              return call.proceed();
            });
    MemoizedSupplier<RaftLog> replacement = MemoizedSupplier.valueOf(() -> log);
    // Ratis rejects a supplier that has not been called.
    var _ = replacement.get();
    Object state = RatisInternals.get(server, "state");
    Object original = RatisInternals.get(state, "log");
    RatisInternals.set(state, "log", replacement);
    try {
      Object result = becomeLeader.proceed();
      if (isFirst.get()) {
        throw halt(server, "without a call of RaftLog.append");
      }
      return result;
    } finally {
      RatisInternals.set(state, "log", original);
    }
  }

  /** Reports a failure of the log. An exception alone would only end the election's thread. */
  private static IllegalStateException halt(RaftServer.Division server, String how) {
    IllegalStateException failure =
        new IllegalStateException(
            "cannot keep the joint configuration: a leader starts %s. The server needs Ratis %s"
                .formatted(how, RatisVersion.REQUIRED));
    server.getStateMachine().event().notifyLogFailed(failure, null);
    return failure;
  }
}
