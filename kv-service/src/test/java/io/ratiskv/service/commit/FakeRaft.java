package io.ratiskv.service.commit;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.ratis.Lifecycle;
import io.ratiskv.ratis.Raft;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.statemachine.EntryMessage;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.LogListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.Queue;
import java.util.SortedMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.RaftException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.statemachine.TransactionContext;
import org.jspecify.annotations.Nullable;

/**
 * A fake Raft server for the committer. The test decides when a submitted entry is applied or
 * rejected, and when a leadership check completes.
 */
public final class FakeRaft implements Raft, LeadershipCheck, Fatal {
  /** A clock on which a leadership check never times out, however long the test holds it. */
  static final LongSupplier STOPPED = () -> 0;

  private static final RaftPeerId ID = RaftPeerId.valueOf("n1");
  private static final RaftGroupId GROUP = RaftGroupId.randomId();

  /** A submitted entry. */
  public record Submitted(
      EntryMessage message,
      LogEntry entry,
      TransactionContext transaction,
      CompletableFuture<RaftClientReply> reply) {}

  private final KvStateMachine machine =
      new KvStateMachine(
          SnapshotPolicy.DEFAULT,
          StorageConfig.DEFAULT,
          LongSteps.logged(),
          (reason, message, cause) -> {
            throw new AssertionError(message, cause);
          },
          new LogListener() {},
          entry -> {},
          () -> {});
  private volatile KvState state = KvState.empty();
  private final BlockingQueue<Submitted> submitted = new LinkedBlockingQueue<>();
  private final BlockingQueue<LongConsumer> leadershipChecks = new LinkedBlockingQueue<>();
  private final Queue<BooleanSupplier> waitingReaders = new ConcurrentLinkedQueue<>();
  private volatile boolean holdsChecks;
  private final AtomicLong index = new AtomicLong();
  private volatile long term = 1;
  private volatile long appliedTerm;
  private volatile long appliedNanos;
  private volatile LongSupplier nanoTime = STOPPED;
  private final ClusterClock clock = new ClusterClock(this, () -> nanoTime.getAsLong());
  private volatile boolean leader = true;
  private volatile boolean steppingDown;
  private volatile @Nullable Error submitFailure;
  private volatile @Nullable Thread submitter;
  private volatile CompletableFuture<Void> mayBeSubmitted = CompletableFuture.completedFuture(null);
  private final BlockingQueue<String> fatals = new LinkedBlockingQueue<>();

  /** Creates a committer whose clock is stopped, without starting it. */
  public Committer committer() {
    return committer(ServiceLimits.DEFAULT, STOPPED);
  }

  /** Creates a committer with the given limits and clock, without starting it. */
  Committer committer(ServiceLimits limits, LongSupplier nanos) {
    nanoTime = nanos;
    return new Committer(
        limits,
        FleetLimits.of(ClientLimits.DEFAULT),
        this,
        clock,
        this,
        new PrometheusRegistry(),
        nanos);
  }

  /** Returns a state machine that stays empty, for a {@link StubbedRaft}. */
  public KvStateMachine machine() {
    return machine;
  }

  /** Returns the cluster's clock, which follows that of the last committer. */
  public ClusterClock clock() {
    return clock;
  }

  /** Replaces the state, as installing a snapshot does. */
  public void install(KvState snapshot) {
    state = snapshot;
  }

  /** The server's phase, which a test may change. */
  public volatile Lifecycle lifecycle = Lifecycle.SERVING;

  @Override
  public Lifecycle lifecycle() {
    return lifecycle;
  }

  @Override
  public KvState state() {
    return state;
  }

  @Override
  public long term() {
    return term;
  }

  @Override
  public long appliedTerm() {
    return appliedTerm;
  }

  @Override
  public long appliedNanos() {
    return appliedNanos;
  }

  /** Starts a new term, in which all later entries are applied. */
  void beginTerm(long next) {
    term = next;
  }

  @Override
  public boolean readAt(long lowest, Consumer<KvState> reader) {
    if (index.get() < lowest) {
      return false;
    }
    reader.accept(state);
    return true;
  }

  @Override
  public boolean readOnceApplied(long lowest, Consumer<KvState> reader) {
    return readAt(lowest, reader) || waitingReaders.add(() -> readAt(lowest, reader));
  }

  @Override
  public boolean tryBetweenEntries(Runnable task) {
    task.run();
    return true;
  }

  /** Makes leadership checks wait for the test to complete them; by default they fail. */
  public void holdLeadershipChecks() {
    holdsChecks = true;
  }

  @Override
  public void begin(LongConsumer done) {
    if (holdsChecks) {
      leadershipChecks.add(done);
    } else {
      done.accept(FAILED);
    }
  }

  /** Waits for the next leadership check. */
  public LongConsumer nextLeadershipCheck() throws InterruptedException {
    LongConsumer next = leadershipChecks.poll(10, TimeUnit.SECONDS);
    if (next == null) {
      throw new AssertionError("no leadership check began within 10 s");
    }
    return next;
  }

  /** Returns true if no leadership check starts within 100 ms. */
  boolean noLeadershipCheckBegan() throws InterruptedException {
    return leadershipChecks.poll(100, TimeUnit.MILLISECONDS) == null;
  }

  /** Returns the index of the last applied entry. */
  long index() {
    return index.get();
  }

  public void becomeLeader() {
    leader = true;
  }

  public void loseLeadership() {
    leader = false;
  }

  /** Simulates a leadership transfer: the server is still the leader but rejects all entries. */
  public void transferLeadership() {
    steppingDown = true;
  }

  /** Makes {@link #submit} throw this error from now on. */
  void failWith(Error failure) {
    submitFailure = failure;
  }

  /** Makes {@link #submit} block until the returned future is completed. */
  CompletableFuture<Void> blockSubmits() {
    mayBeSubmitted = new CompletableFuture<>();
    return mayBeSubmitted;
  }

  /** Returns the thread that last called {@link #submit}. */
  public @Nullable Thread submitter() {
    return submitter;
  }

  @Override
  public void halt(Reason reason, String message, Throwable cause) {
    fatals.add(reason + ": " + message);
  }

  /** Waits for a fatal error, and returns its text. */
  String nextFatal() throws InterruptedException {
    String fatal = fatals.poll(10, TimeUnit.SECONDS);
    if (fatal == null) {
      throw new AssertionError("nothing was fatal within 10 s");
    }
    return fatal;
  }

  @Override
  public boolean isLeader() {
    return leader;
  }

  @Override
  public @Nullable Leader leader() {
    return Leader.newBuilder()
        .setServer(leader ? "n1" : "n2")
        .setEndpoint("127.0.0.1:7002")
        .build();
  }

  @Override
  public CompletableFuture<Optional<Refusal.Builder>> submit(EntryMessage message) {
    submitter = Thread.currentThread();
    mayBeSubmitted.orTimeout(10, TimeUnit.SECONDS).join();
    Error failure = submitFailure;
    if (failure != null) {
      throw failure;
    }
    CompletableFuture<RaftClientReply> reply = new CompletableFuture<>();
    if (!leader) {
      reply.complete(notLeaderReply(message));
    } else if (steppingDown) {
      reply.complete(reply(message, new LeaderSteppingDownException("n1 is stepping down")));
    } else {
      try {
        TransactionContext transaction =
            machine.preAppendTransaction(machine.startTransaction(request(message)));
        LogEntry entry = LogEntry.parseFrom(message.getContent().toByteArray());
        submitted.add(new Submitted(message, entry, transaction, reply));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return reply.handle((done, why) -> RatisRaft.refusal(done, why, this));
  }

  /** Waits for the next entry that is submitted. */
  public Submitted next() throws InterruptedException {
    Submitted next = submitted.poll(10, TimeUnit.SECONDS);
    if (next == null) {
      throw new AssertionError("no entry was submitted within 10 s");
    }
    return next;
  }

  public boolean nothingSubmitted() {
    return submitted.isEmpty();
  }

  public void apply(Submitted submission) {
    applyAndForget(submission);
    submission.reply().complete(reply(submission.message(), null));
  }

  /** Applies an entry without completing the future that {@link #submit} returned. */
  void applyAndForget(Submitted submission) {
    appliedNanos = nanoTime.getAsLong();
    state.apply(
        term,
        index.incrementAndGet(),
        submission.entry().toByteArray(),
        submission.message().listener());
    appliedTerm = term;
    waitingReaders.removeIf(BooleanSupplier::getAsBoolean);
  }

  /** Simulates applying the entry that Raft appends at the start of a term. */
  void applyTermStartEntry() {
    appliedTerm = term;
  }

  public void giveUp(Submitted submission) {
    submission.reply().complete(notLeaderReply(submission.message()));
  }

  /** Cancels an appended entry, as Ratis does while the server is closing. */
  void cancel(Submitted submission) throws IOException {
    machine.cancelTransaction(submission.transaction());
    submission.reply().completeExceptionally(new ResourceUnavailableException("closed"));
  }

  private RaftClientReply notLeaderReply(EntryMessage message) {
    return reply(message, new NotLeaderException(RaftGroupMemberId.valueOf(ID, GROUP), null, null));
  }

  private static RaftClientRequest request(EntryMessage message) {
    return RaftClientRequest.newBuilder()
        .setClientId(ClientId.emptyClientId())
        .setServerId(ID)
        .setGroupId(GROUP)
        .setCallId(1)
        .setMessage(message)
        .setType(RaftClientRequest.writeRequestType())
        .build();
  }

  private static RaftClientReply reply(EntryMessage message, @Nullable RaftException failure) {
    RaftClientReply.Builder reply =
        RaftClientReply.newBuilder().setRequest(request(message)).setMessage(Message.EMPTY);
    return failure == null ? reply.setSuccess().build() : reply.setException(failure).build();
  }

  /** The members' addresses, by id, which a test may change. */
  public final SortedMap<String, String> endpoints = new ConcurrentSkipListMap<>();

  @Override
  public SortedMap<String, String> endpoints() {
    return endpoints;
  }

  @Override
  public int size() {
    return 3;
  }

  @Override
  public boolean hasQuorum() {
    return isLeader();
  }

  /** The round-trip time to the followers. */
  public volatile long roundTripNanos;

  /** Supplies each reading of the round-trip time. */
  volatile LongSupplier roundTrips = () -> roundTripNanos;

  volatile long minEntryGapNanos;

  @Override
  public long minEntryGapNanos() {
    return minEntryGapNanos;
  }

  @Override
  public long roundTripNanos() {
    return roundTrips.getAsLong();
  }
}
