package io.ratiskv.ratis.server.election;

import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.ratis.RatisInternals.Call;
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
 * <p>In Ratis 3.3.0, a leader's first entry has only the new members ({@code
 * LeaderStateImpl.StartupLogEntry}). If one member replaces another, a majority of the new members
 * then commits entries, while a majority of the old ones can still elect another leader. This class
 * puts the old members into that entry too. Once it is committed, Ratis completes the change.
 */
final class JointConsensus {
  private JointConsensus() {}

  /** Runs the call that makes a server the leader. The caller must hold the server's lock. */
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
              if (call.arguments().size() == 2
                  && call.arguments().get(1) instanceof RaftConfiguration appended
                  && isFirst.getAndSet(false)) {
                RatisInternals.set(appended, "oldConf", RatisInternals.get(joint, "oldConf"));
              }
              return call.proceed();
            });
    MemoizedSupplier<RaftLog> replacement = MemoizedSupplier.valueOf(() -> log);
    // Ratis rejects a supplier that has not been called.
    var unused = replacement.get();
    Object state = RatisInternals.get(server, "state");
    Object original = RatisInternals.get(state, "log");
    RatisInternals.set(state, "log", replacement);
    try {
      return becomeLeader.proceed();
    } finally {
      RatisInternals.set(state, "log", original);
    }
  }
}
