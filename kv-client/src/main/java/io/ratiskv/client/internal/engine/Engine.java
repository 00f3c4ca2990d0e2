package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.leader.ClientSettings;
import io.ratiskv.client.internal.leader.Connection;
import io.ratiskv.client.internal.leader.LeaderConnection;
import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.client.internal.stream.ScanCall;
import io.ratiskv.client.internal.stream.StreamCall;
import io.ratiskv.client.internal.stream.WatchCall;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchRequest;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The core of one client, shared by its synchronous and asynchronous views.
 *
 * <p>Everything happens in steps. A step begins with a call from a user's thread, a message from
 * the transport, or a tick of the {@link Ticker}. It changes the state and sends messages under one
 * lock, then tells callers without the lock. No step blocks; the transport encodes the messages.
 *
 * <p>The way of a put: {@link #submit} takes a {@link PendingWrite}, and {@link PendingCalls}
 * passes it to {@link Writes}, which gathers waiting writes into a {@link WriteBatch} and sends it
 * on the {@link Connection} to the leader. The answer comes back the same way, and {@link
 * Completions} tells the caller.
 */
public final class Engine implements Connection.Owner {
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long SLEEP_NANOS = TimeUnit.HOURS.toNanos(1);

  /** The sweeps between two ticks that only watch for a silent server or a blocked pool. */
  private static final int QUIET_SWEEPS = 5;

  private static final long CLOSE_SESSION_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final Failure CLOSED = new Failure(Kind.CLOSED, "the client is closed");
  private static final Failure CANCELLED = new Failure(Kind.CANCELLED, "the call was cancelled");

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Ticker ticker = new Ticker(this::tick);
  private final Transport transport;
  private final Tuning tuning;
  private final Completions completions;
  private final PendingCalls calls;
  private final LeaderConnection leader;

  /** The scans and watches that haven't ended, as of the last tick. */
  private final Set<StreamCall<?>> streams = ConcurrentHashMap.newKeySet();

  /** What ends the leases. */
  private final Set<Runnable> endings = ConcurrentHashMap.newKeySet();

  /** What reports the leases as lost. */
  private final Set<Runnable> resets = ConcurrentHashMap.newKeySet();

  /** New calls are refused. Written under the lock. */
  private volatile boolean closing;

  /** Guarded by the lock, as the next one. */
  private boolean closed;

  private long activeNanos = System.nanoTime();

  public Engine(ClientSettings settings, Transport transport) {
    this.transport = transport;
    this.tuning = settings.tuning();
    this.completions =
        new Completions(
            settings.maxPendingOperations(),
            settings.maxPendingBytes(),
            settings.callbackExecutor(),
            () -> step(now -> {}));
    this.calls = new PendingCalls(completions, tuning);
    this.leader = new LeaderConnection(settings, transport, this, this::clusterReset);
  }

  /**
   * Accepts a call, which will be settled by its deadline. If nothing is in flight, the calling
   * thread sends it. Calls made by callbacks are sent together when those callbacks have run.
   *
   * @return null; or why it isn't accepted, if the client holds too many calls or bytes
   */
  public @Nullable Failure submit(PendingCall<?> call) {
    Failure full = completions.acquire(call);
    if (full != null) {
      return call.giveUp() ? full.asUnknown() : full;
    }
    step(
        now -> {
          completions.accepted();
          if (closed || (closing && !call.isVital())) {
            completions.giveUp(call, CLOSED);
          } else {
            calls.add(call);
          }
        },
        completions.isDelivering() && !call.isDirect(),
        () -> {});
    return null;
  }

  public ScanCall scan(ScanRequest request, long timeoutNanos) {
    return begin(new ScanCall(request, leader, completions::execute, timeoutNanos));
  }

  public WatchCall watch(WatchRequest.Builder request, long timeoutNanos) {
    return begin(new WatchCall(request, leader, completions::execute, timeoutNanos));
  }

  private <C extends StreamCall<?>> C begin(C stream) {
    streams.add(stream);
    if (closing) {
      stream.close();
    } else {
      step(now -> {});
      stream.beginIfDue();
    }
    return stream;
  }

  /** Has a short task run when the client begins to close, or now if it has begun. */
  public void atClose(Runnable task) {
    endings.add(task);
    if (closing) {
      task.run();
    }
  }

  /** Has a short task run whenever the client finds that its cluster was replaced. */
  public void atReset(Runnable task) {
    resets.add(task);
  }

  /** The tasks take locks of their own, so they do not run under the engine's. */
  private void clusterReset() {
    for (Runnable task : resets) {
      var unused = ticker.runAt(System.nanoTime(), task);
    }
  }

  /** Takes back a task of {@link #atClose} or {@link #atReset}. */
  public void forget(Runnable task) {
    endings.remove(task);
    resets.remove(task);
  }

  public void execute(Runnable callback) {
    completions.execute(callback);
  }

  /** Runs a short task at that moment, unless the client is closed by then. */
  public Future<?> runAt(long nanos, Runnable task) {
    return ticker.runAt(nanos, task);
  }

  /**
   * The calling thread is about to wait for an answer. If it runs callbacks, it sends their calls
   * before.
   */
  public void awaited() {
    if (completions.isDelivering()) {
      step(now -> {});
    }
  }

  public void abandon(PendingCall<?> call, Failure why) {
    step(now -> calls.fail(each -> each == call ? why : null, leader.connection()));
  }

  /** Gives a call up for its caller, who completes its future; false if it was settled before. */
  public boolean withdraw(PendingCall<?> call) {
    abandon(call, CANCELLED);
    Failure failure = call.failure();
    return failure != null && failure.kind() == Kind.CANCELLED;
  }

  @Override
  public void received(Connection from, ServerMessage message, Runnable consumed) {
    step(
        now -> {
          if (from == leader.connection()) {
            if (leader.received(from, message, now)) {
              calls.connected(from);
            } else if (from == leader.connection()) {
              calls.received(from, message, now);
            } else {
              failOverdue(now);
            }
          }
        },
        false,
        consumed);
    if (message.hasWelcome()) {
      streams.forEach(StreamCall::beginIfDue);
    }
  }

  @Override
  public void closed(Connection which, Failure why) {
    step(
        now -> {
          if (which == leader.connection()) {
            leader.closed(which, why, now);
            failOverdue(now);
          }
        });
  }

  public void tick() {
    completions.rescue();
    long start = System.nanoTime();
    streams.removeIf(stream -> stream.tick(start));
    step(
        now -> {
          failOverdue(now);
          leader.check(!streams.isEmpty(), now);
          if (completions.areDue() && !closed) {
            ticker.planBy(now + tuning.sweepNanos());
          }
        });
  }

  /** Fails the calls whose time is over, or that no server will answer. */
  private void failOverdue(long now) {
    calls.fail(
        call -> {
          Failure hopeless = leader.hopelessSince(call.madeNanos());
          boolean isLate = now - call.madeNanos() >= call.timeoutNanos();
          return hopeless == null && isLate
              ? Failure.late(call.timeoutNanos(), leader.troubleSince(call.madeNanos()))
              : hopeless;
        },
        leader.connection());
  }

  private void step(LongConsumer change) {
    step(change, false, () -> {});
  }

  /**
   * @param waits whether to send waiting calls only if there are many
   * @param consumed run once the callers of all settled calls are being told
   */
  private void step(LongConsumer change, boolean waits, Runnable consumed) {
    List<PendingCall<?>> settled;
    lock.lock();
    try {
      long now = System.nanoTime();
      change.accept(now);
      if (!closed && (!waits || calls.hasFullBatch())) {
        pump(now);
      }
      settled = completions.take();
      if (!closed) {
        ticker.planBy(nextTick(settled.size() > 1, now));
      }
      if (closing) {
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
    completions.deliver(settled, consumed);
  }

  private void pump(long now) {
    Connection connection = leader.connection();
    if (connection == null) {
      if (needsConnection()) {
        leader.connectIfDue(now);
      }
    } else if (connection.isReady()) {
      calls.pump(connection, now);
    }
  }

  private boolean needsConnection() {
    return calls.needConnection() || !streams.isEmpty();
  }

  /**
   * Returns when the next tick is needed. Each tick wakes a thread, which costs about as much as a
   * call, so ticks are frequent only during a search for the leader, near a deadline, and while
   * callbacks could block each other. An idle client has none.
   *
   * @param hasSeveralResults whether this step has settled more than one call
   */
  private long nextTick(boolean hasSeveralResults, long now) {
    Connection connection = leader.connection();
    boolean isAnswerDue = connection != null && connection.isAnswerDue();
    if (isAnswerDue || !calls.isEmpty() || completions.areDue()) {
      activeNanos = now;
    }
    boolean isActive = now - activeNanos < IDLE_NANOS;
    long sweep = tuning.sweepNanos();
    long wait = SLEEP_NANOS;
    if (hasSeveralResults || (isActive && (connection == null || !connection.isReady()))) {
      wait = sweep;
    } else if (isActive || !streams.isEmpty()) {
      wait = Math.max(sweep, Math.min(QUIET_SWEEPS * sweep, calls.deadlineNanos() - now));
    }
    long next = now + wait;
    if (connection != null) {
      return connection.isReady() ? calls.pauseEndOr(next, now) : next;
    }
    return needsConnection() ? leader.connectAtOr(next) : next;
  }

  /**
   * Refuses new calls, waits for pending calls, and ends the session unless it has unknown
   * outcomes. Calls that aren't settled in time fail. When this returns, every caller is told.
   */
  public void close(long timeoutNanos) {
    long end = System.nanoTime() + timeoutNanos;
    step(now -> closing = true);
    endings.forEach(Runnable::run);
    Patience patience = new Patience(end);
    if (await(() -> completions.unsettled() == 0, patience)) {
      step(now -> calls.closeSession(leader.connection()));
      patience.shorten();
      await(calls::isSessionClosed, patience);
    }
    step(
        now -> {
          closed = true;
          calls.fail(call -> CLOSED, leader.connection());
          leader.close();
        });
    // The rest waits for threads, which an interrupt would cut short.
    patience.wasInterrupted |= Thread.interrupted();
    ticker.stop();
    streams.forEach(StreamCall::close);
    transport.close();
    completions.finish();
    if (patience.wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** The deadline of a close. An interrupt only shortens it, so that leases are still released. */
  private static final class Patience {
    private long endNanos;
    private boolean wasInterrupted;

    Patience(long endNanos) {
      this.endNanos = endNanos;
    }

    void shorten() {
      long soon = System.nanoTime() + CLOSE_SESSION_NANOS;
      endNanos = soon - endNanos < 0 ? soon : endNanos;
    }
  }

  private boolean await(BooleanSupplier condition, Patience patience) {
    lock.lock();
    try {
      while (!closed && !condition.getAsBoolean()) {
        long left = patience.endNanos - System.nanoTime();
        if (left <= 0) {
          return false;
        }
        try {
          changed.awaitNanos(left);
        } catch (InterruptedException e) {
          patience.wasInterrupted = true;
          patience.shorten();
        }
      }
      return true;
    } finally {
      lock.unlock();
    }
  }
}
