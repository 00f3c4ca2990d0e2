package io.ratiskv.statemachine;

import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state machine that Ratis runs. It applies the committed entries to the {@link KvState} and
 * takes snapshots of it.
 *
 * <p>Ratis calls {@code initialize} once. Each time the leader sends a snapshot, Ratis calls {@code
 * pause} and then, on the applying thread, {@code reinitialize}. On shutdown it calls {@code
 * close}; an instance cannot be reused after that.
 *
 * <p>One thread, the applying thread (Ratis's {@code StateMachineUpdater}), calls {@code
 * applyTransaction}, {@code takeSnapshot} and {@code reinitialize}. The submitting thread calls
 * {@code startTransaction} and {@code preAppendTransaction}; a separate Ratis thread calls {@code
 * pause}. Any thread may call the methods that this class adds.
 *
 * <p>Expected outcomes, including rejected commands, are returned as replies. An error that would
 * stop this replica from following the log, or make it diverge from the others, is reported to
 * {@link Fatal}.
 */
public final class KvStateMachine extends BaseStateMachine {
  private static final Logger LOG = LoggerFactory.getLogger(KvStateMachine.class);
  private static final Message APPLIED = Message.EMPTY;

  private final SnapshotStorage files;
  private final LogListener log;
  private final LogRetention retention = new LogRetention();
  private final SnapshotScheduler snapshots;
  private final LongSteps steps;
  private final Fatal fatal;
  private final Consumer<LogEntryProto> members;
  private final Runnable leaderChanged;

  /** Held while an entry is applied, and during {@link #readAt}. */
  private final ReentrantLock applying = new ReentrantLock();

  /** Replaced by the applying thread when a snapshot is installed. */
  private volatile KvState state = KvState.empty();

  /**
   * This flag and {@link #isLoading} show whether {@link #state} is a placeholder, and why. Both
   * are written with {@link #applying} held.
   */
  private volatile boolean isEmpty = true;

  private volatile boolean isLoading;

  /** Whether {@link #state} may hold part of an entry. Guarded by {@link #applying}. */
  private boolean hasFailed;

  /** When the last entry was applied or a snapshot was loaded, by {@link System#nanoTime}. */
  private volatile long appliedNanos = System.nanoTime();

  /**
   * Counts the snapshots that this server has taken since it started.
   *
   * @param nanos the total time spent writing them
   * @param lastMillis when the last one was finished, in Unix milliseconds; 0 if none was
   */
  public record SnapshotCounts(long taken, long failed, long nanos, long lastMillis) {}

  /** Creates a state machine with the memory engine and without listeners. */
  public KvStateMachine(SnapshotPolicy policy, Fatal fatal) {
    this(policy, StorageConfig.DEFAULT, fatal, LogListener.NONE);
  }

  /** Creates a state machine that reports its long steps only to the log. */
  public KvStateMachine(
      SnapshotPolicy policy, StorageConfig storage, Fatal fatal, LogListener log) {
    this(policy, storage, LongSteps.logged(), fatal, log, entry -> {}, () -> {});
  }

  /**
   * Creates a state machine that reports membership and leader changes.
   *
   * @param members receives each committed configuration entry, after Ratis has written it to its
   *     configuration file, or failed to; called on the thread that wrote the file
   * @param leaderChanged called before this server becomes leader or follower in a new term
   */
  public KvStateMachine(
      SnapshotPolicy policy,
      StorageConfig storage,
      LongSteps steps,
      Fatal fatal,
      LogListener log,
      Consumer<LogEntryProto> members,
      Runnable leaderChanged) {
    this.files =
        storage.isOnDisk()
            ? new DiskSnapshots(
                storage.diskCacheBytes(), policy, applying, this::slowestCommitIndex, steps, fatal)
            : new SnapshotFiles();
    this.snapshots =
        new SnapshotScheduler(files, policy, applying, this::state, this::getLastAppliedTermIndex);
    this.steps = steps;
    this.fatal = fatal;
    this.log = log;
    this.members = members;
    this.leaderChanged = leaderChanged;
  }

  /**
   * Returns the applied state. Installing a snapshot replaces the object.
   *
   * <p>While the machine {@link #isEmpty} or {@link #isLoading}, this is a placeholder without
   * data, and {@link #readAt} returns false. A placeholder's feature level is never above the
   * cluster's, and its epoch is the cluster's or 0.
   */
  public KvState state() {
    return state;
  }

  /** Returns whether this server has neither loaded a snapshot nor applied an entry. */
  public boolean isEmpty() {
    return isEmpty;
  }

  /** Returns whether the state was dropped for a snapshot that is being loaded. */
  public boolean isLoading() {
    return isLoading;
  }

  /** Returns whether a snapshot from the leader has arrived and is not loaded yet. */
  public boolean isInstalling() {
    LifeCycle.State now = getLifeCycleState();
    return now.isPausingOrPaused() || now == LifeCycle.State.STARTING;
  }

  /**
   * Returns when an entry was last applied or a snapshot loaded, by {@link System#nanoTime}.
   * Thread-safe. A caller that reads {@link #state} first and then this time never gets a time
   * older than that state.
   */
  public long appliedNanos() {
    return appliedNanos;
  }

  /**
   * Passes the state to {@code reader} if all entries up to {@code index} are applied and none has
   * failed; otherwise returns false. No entry is applied meanwhile, so {@code reader} must be
   * quick.
   *
   * <p>Any thread may call this, but it must not hold a lock that {@code reader} or an {@link
   * EntryListener} takes. Both are called with this class's lock held, which is therefore the
   * outermost.
   */
  public boolean readAt(long index, Consumer<KvState> reader) {
    applying.lock();
    try {
      if (hasFailed) {
        // An embedded server keeps running for a moment, with half of a transaction in its state.
        return false;
      }
      if (isEmpty || isLoading || getLastAppliedTermIndex().getIndex() < index) {
        return false;
      }
      reader.accept(state);
      return true;
    } finally {
      applying.unlock();
    }
  }

  /**
   * Runs a task while no entry is applied, unless that would mean waiting; then returns false. The
   * task's calls of {@link #readAt} therefore never wait. The rules of that method apply.
   */
  public boolean tryBetweenEntries(Runnable task) {
    if (!applying.tryLock()) {
      return false;
    }
    try {
      task.run();
      return true;
    } finally {
      applying.unlock();
    }
  }

  public SnapshotCounts snapshotCounts() {
    return files.counts();
  }

  @Override
  public DataApi data() {
    return log.data();
  }

  public LogListener logListener() {
    return log;
  }

  public LogRetention retention() {
    return retention;
  }

  /** Returns whether the log that is retained for one of these followers nears its entry limit. */
  public boolean isRetentionHalfUsed(Set<String> followers, long lastIndex) {
    return retention.isHalfUsed(followers, lastIndex, files.maxRetainedEntries());
  }

  @Override
  public StateMachineStorage getStateMachineStorage() {
    return files;
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage)
      throws IOException {
    super.initialize(server, groupId, storage);
    getLifeCycle()
        .startAndTransition(
            () -> {
              try {
                files.init(storage);
                switchTo(files.load());
              } catch (IOException | RuntimeException e) {
                files.close();
                throw e;
              }
            },
            IOException.class);
  }

  private void switchTo(SnapshotReader.@Nullable Loaded loaded) {
    if (loaded == null) {
      return;
    }
    applying.lock();
    try {
      appliedNanos = System.nanoTime();
      state = loaded.state();
      isEmpty = false;
      isLoading = false;
      setLastAppliedTermIndex(TermIndex.valueOf(loaded.term(), loaded.index()));
      snapshots.loaded(loaded.index());
    } finally {
      applying.unlock();
    }
    log.snapshotLoaded(loaded.index());
  }

  /**
   * Pauses for a snapshot installation. Ratis calls this while the applying thread is running, so
   * an entry may still be applied afterwards, to the state that {@link #reinitialize} replaces.
   */
  @Override
  public void pause() {
    try {
      files.forceReceived();
    } catch (IOException e) {
      // Nothing has been replaced yet, and the leader sends the snapshot again.
      throw new UncheckedIOException(e);
    }
    getLifeCycle().transition(LifeCycle.State.PAUSING);
    getLifeCycle().transition(LifeCycle.State.PAUSED);
  }

  /**
   * Halts the server if Ratis has paused this machine for an install that then failed, because
   * nothing would resume it. Thread-safe.
   */
  public void installFailed(Exception cause) {
    if (getLifeCycleState().isPausingOrPaused()) {
      fatal.halt(
          Fatal.Reason.SNAPSHOT_INSTALL_FAILED,
          "could not store the snapshot that the leader sent: " + cause.getMessage(),
          cause);
    }
  }

  @Override
  public void reinitialize() throws IOException {
    // No exception class is named: it would reset the life cycle, and close() would do nothing.
    getLifeCycle()
        .startAndTransition(
            () -> {
              try {
                dropState();
                switchTo(files.install());
              } catch (IOException | RuntimeException | Error e) {
                fatal.halt(
                    Fatal.Reason.SNAPSHOT_INSTALL_FAILED,
                    "could not load the snapshot that the leader sent: " + e.getMessage(),
                    e);
                throw e;
              }
            });
  }

  /** Frees the old data, so that the heap need not hold it together with the new data. */
  private void dropState() {
    applying.lock();
    try {
      isLoading = true;
      state = KvState.empty(state.clusterEpoch(), state.featureLevel());
    } finally {
      applying.unlock();
    }
  }

  /**
   * Accepts only entries submitted by the service in this process, so clients that connect directly
   * to the Ratis ports cannot write.
   *
   * <p>The content is not validated here, because a rejection would affect every client in the
   * entry. The service validates each request on arrival.
   */
  @Override
  public TransactionContext startTransaction(RaftClientRequest request) {
    TransactionContext.Builder transaction =
        TransactionContext.newBuilder().setStateMachine(this).setClientRequest(request);
    if (!(request.getMessage() instanceof EntryMessage message)) {
      return transaction
          .build()
          .setException(new IOException("only this server's own service may submit entries"));
    }
    return transaction.setLogData(message.getContent()).setStateMachineContext(message).build();
  }

  @Override
  public TransactionContext startTransaction(LogEntryProto entry, RaftPeerRole role) {
    log.received(entry);
    return super.startTransaction(entry, role);
  }

  /**
   * Marks the entry as possibly logged; Ratis calls this just before appending it. A failure before
   * this call leaves the log unchanged. After it, no failure proves that: Ratis calls even {@code
   * cancelTransaction} for entries that are in the log.
   */
  @Override
  public TransactionContext preAppendTransaction(TransactionContext transaction) {
    if (transaction.getStateMachineContext() instanceof EntryMessage message) {
      message.appending();
    }
    return transaction;
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    applying.lock();
    try {
      beginWithoutSnapshot();
      appliedNanos = System.nanoTime();
      byte[] bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
      // Only an entry that this server submitted has a listener.
      EntryListener listener =
          transaction.getStateMachineContext() instanceof EntryMessage message
              ? message.listener()
              : EntryListener.NONE;
      state.apply(entry.getTerm(), entry.getIndex(), bytes, listener);
      snapshots.count(bytes.length, System.nanoTime() - appliedNanos);
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
    } catch (RuntimeException | Error e) {
      hasFailed = true;
      fatal.halt(
          Fatal.Reason.APPLY_FAILED,
          "could not apply log entry " + entry.getIndex() + ": " + e.getMessage(),
          e);
      throw e;
    } finally {
      applying.unlock();
    }
    log.applied(entry.getIndex());
    snapshots.afterEntry();
    return CompletableFuture.completedFuture(APPLIED);
  }

  /** Advances the applied index past an internal Ratis entry. Called on the applying thread. */
  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    applying.lock();
    try {
      beginWithoutSnapshot();
      super.notifyTermIndexUpdated(term, index);
    } finally {
      applying.unlock();
    }
  }

  /**
   * Initializes the state if no snapshot was loaded. A {@code kv server} cluster always starts from
   * a snapshot. Other clusters, such as Ratis's MiniRaftCluster, start from their first entry and
   * have no servers of older versions, so they use the newest feature level.
   */
  private void beginWithoutSnapshot() {
    if (isEmpty) {
      try {
        state = files.createEmpty();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      isEmpty = false;
    }
  }

  /**
   * Requests a snapshot. The applying thread takes it after the entry that it is applying.
   *
   * @return completed with the snapshot's index when it is on disk; exceptionally if that fails, or
   *     the server is stopped first
   */
  public CompletableFuture<Long> requestSnapshot() {
    return snapshots.request();
  }

  /**
   * Returns whether an idle server should take a snapshot, so that it has few entries to replay
   * after a restart. Thread-safe.
   */
  public boolean isSnapshotDueWhenIdle() {
    return snapshots.isDueWhenIdle();
  }

  /** Returns whether a requested snapshot has not started yet. Thread-safe. */
  public boolean isSnapshotRequested() {
    return snapshots.isRequested();
  }

  /**
   * Starts a snapshot if one is due. Another thread writes it, and a later call reports it.
   *
   * <p>Ratis calls this each time it has applied entries, because {@code RaftSettings} sets its
   * trigger to one entry. Ratis ignores a result of {@link RaftLog#INVALID_LOG_INDEX}.
   *
   * @return the index up to which the log may be purged, which is that of the oldest snapshot kept
   */
  @Override
  public long takeSnapshot() {
    return snapshots.afterEntries(retention);
  }

  /**
   * Returns the lowest commit index of the members that the log can serve, as far as this server
   * knows.
   */
  private long slowestCommitIndex() {
    try {
      RaftServer.Division server = getServer().join().getDivision(getGroupId());
      return SealedLog.slowestUsable(
          server.getCommitInfos().stream().mapToLong(CommitInfoProto::getCommitIndex),
          server.getRaftLog().getStartIndex());
    } catch (IOException e) {
      // The server is closing.
      return 0;
    }
  }

  /** Opens the newest snapshot, and tracks it as a long step until it is closed. Thread-safe. */
  public SnapshotContent openSnapshot() throws IOException {
    SnapshotContent content = files.openLatest();
    long bytes = content.length().orElse(SnapshotFile.estimateLength(state.keys(), state.bytes()));
    return new SnapshotContent(
        content.index(),
        content.length(),
        steps.read("sending a snapshot", bytes, content.bytes()));
  }

  /**
   * Halts the server if it cannot hold a snapshot whose first bytes have arrived. Nothing has been
   * replaced at that point. Thread-safe.
   *
   * @throws CorruptSnapshotException if the file has no intact header
   */
  public void admitSnapshot(SnapshotFile partial) throws CorruptSnapshotException {
    try {
      files.checkCapacity(partial);
    } catch (CorruptSnapshotException e) {
      throw e;
    } catch (IOException e) {
      fatal.halt(
          Fatal.Reason.SNAPSHOT_INSTALL_FAILED,
          "rejected the leader's snapshot, and changed nothing: " + e.getMessage(),
          e);
    }
  }

  /** Returns the state of the storage engine. Thread-safe; may block on the disk. */
  public EngineStatus engineStatus() {
    return files.status();
  }

  public LongSteps longSteps() {
    return steps;
  }

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId self, @Nullable RaftPeerId leader) {
    leaderChanged.run();
    LOG.info("{}: {}", self.getPeerId(), leader == null ? "no leader" : "the leader is " + leader);
  }

  @Override
  public void notifyConfigurationChanged(
      long term, long index, RaftConfigurationProto configuration) {
    members.accept(
        LogEntryProto.newBuilder()
            .setTerm(term)
            .setIndex(index)
            .setConfigurationEntry(configuration)
            .build());
  }

  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto failedEntry) {
    fatal.halt(Fatal.Reason.LOG_FAILED, "cannot write the Raft log: " + cause.getMessage(), cause);
  }

  @Override
  public void close() {
    getLifeCycle()
        .checkStateAndClose(() -> snapshots.close(() -> !isEmpty && !isLoading && !hasFailed));
  }
}
