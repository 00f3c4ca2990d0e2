package io.ratiskv.ratis.server.log;

import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.LogListener;
import java.io.File;
import java.util.SortedMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Connects a state machine to its {@link PendingTruncations} and its {@link ApplyBacklog}. Every
 * {@link KvStateMachine} that Ratis runs needs its own instance. Thread-safe.
 */
public final class LogWorkarounds implements LogListener {
  private final PendingTruncations truncations = new PendingTruncations();
  private final ApplyBacklog backlog = new ApplyBacklog();

  /** Null before {@link #attach}. */
  private volatile @Nullable PurgedSegments segments;

  /**
   * Installs both, {@link CacheEviction} and {@link DirectorySyncs} in a server. Idempotent.
   *
   * @throws IllegalStateException if the log is not open yet, or a field is not accessible
   */
  public static void attach(RaftServer.Division server) {
    ((PendingTruncations) server.getStateMachine().data())
        .attach(server.getRaftLog(), server.getStateMachine().event());
    CacheEviction.attach(server.getRaftLog());
    if (server.getStateMachine() instanceof KvStateMachine machine) {
      backlog(machine).attach(server);
      ((LogWorkarounds) machine.logListener()).attachFiles(server);
    }
  }

  private synchronized void attachFiles(RaftServer.Division server) {
    if (segments == null) {
      new DirectorySyncs(server).attach();
      File directory = server.getRaftStorage().getStorageDir().getCurrentDir();
      segments = new PurgedSegments(directory, server.getRaftLog()::purge);
    }
  }

  /** Returns the backlog of a state machine whose listener is of this class. */
  public static ApplyBacklog backlog(KvStateMachine machine) {
    return ((LogWorkarounds) machine.logListener()).backlog;
  }

  @Override
  public StateMachine.DataApi data() {
    return truncations;
  }

  @Override
  public void received(LogEntryProto entry) {
    backlog.add(entry);
  }

  @Override
  public SortedMap<Long, ByteString> unapplied(int maxBytes) {
    return backlog.oldest(maxBytes);
  }

  @Override
  public void applied(long index) {
    backlog.release(index);
  }

  @Override
  public void purge(long index) {
    PurgedSegments attached = segments;
    if (attached != null) {
      attached.purge(index);
    }
  }

  @Override
  public void snapshotLoaded(long index) {
    backlog.skip(index);
  }
}
