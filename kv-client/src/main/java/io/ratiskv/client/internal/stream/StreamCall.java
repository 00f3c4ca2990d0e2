package io.ratiskv.client.internal.stream;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.Refusals;
import io.ratiskv.client.internal.leader.Backoff;
import io.ratiskv.client.internal.leader.LeaderConnection;
import io.ratiskv.client.internal.leader.LeaderFinder;
import io.ratiskv.client.internal.leader.Route;
import io.ratiskv.client.internal.leader.StaleRoute;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.jspecify.annotations.Nullable;

/**
 * A call with a streaming response. It uses the {@link Route} of the client's main connection and
 * does not follow redirects itself, so it fails over when writes do.
 *
 * <p>Replies are buffered until the caller takes them. Flow control or {@link #shouldRestart}
 * bounds the buffer. Thread-safe; subclass methods are called with the lock held.
 *
 * @param <A> the reply type
 */
public abstract class StreamCall<A extends MessageLite> {
  private record Page<A>(A reply, Runnable consumed) {}

  private final LeaderConnection leader;
  private final Runnable begin = this::beginIfDue;
  private final Executor executor;
  private final long quietNanos;

  /** Submits the task that was registered with {@link #onChange}. */
  private volatile @Nullable Runnable task;

  /**
   * The number of events that the task has not handled. The thread that raises it from 0 submits
   * the task.
   */
  private final AtomicInteger changes = new AtomicInteger();

  /** Guarded by {@code this}, as are the fields below. */
  private final Backoff backoff;

  private final ArrayDeque<Page<A>> pages = new ArrayDeque<>();
  private long waitingBytes;
  private long timeoutNanos;

  /** The current attempt; null between attempts and after the call has completed. */
  private @Nullable Attempt attempt;

  private long nextAttemptNanos = System.nanoTime();

  /** The number of attempts since a server last responded. */
  private int tries;

  /** The route of the last failed attempt. The backoff applies only to this route. */
  private @Nullable Route failedRoute;

  /**
   * Whether a follower before release 0.3.0 has rejected this stale read, so it needs the leader.
   */
  private boolean needsLeader;

  /** The time since which the caller has been waiting for a reply. */
  private long waitingSinceNanos = System.nanoTime();

  private boolean over;

  /** Why the call failed; null if it is active or has completed normally. */
  private @Nullable Failure failure;

  private String lastFailure = "";

  /**
   * Creates a call that has not started yet.
   *
   * @param executor runs the task that is registered with {@link #onChange}
   * @param quietNanos how long a stream may be idle before it is replaced
   * @param timeoutNanos how long the caller waits for the first reply, and for each later one
   */
  StreamCall(LeaderConnection leader, Executor executor, long quietNanos, long timeoutNanos) {
    this.leader = leader;
    this.executor = executor;
    this.quietNanos = quietNanos;
    this.timeoutNanos = timeoutNanos;
    this.backoff = new Backoff(leader.tuning());
  }

  /** Returns the name of the call, for exception messages. */
  public abstract String name();

  /** Opens a stream to a server, and sends the request. */
  abstract Transport.Stream<?> openStream(Route route, Transport.Listener<A> listener);

  /** Returns the refusal in a reply, or null if the reply is not an error. */
  abstract @Nullable Refusal refusal(A reply);

  /** Handles a reply. Returns the reply to deliver, or null if there is nothing to deliver yet. */
  abstract @Nullable A arrived(A reply);

  /** Returns whether this is a stale read, which any server may serve. */
  boolean isStale() {
    return false;
  }

  /** Returns whether the call is bound to its current server and can no longer fail over. */
  boolean isBound() {
    return false;
  }

  /**
   * Returns whether to close the stream, and open a new one once the caller has taken all buffered
   * replies.
   *
   * @param waitingBytes the size of the replies that were buffered when the last reply arrived
   */
  abstract boolean shouldRestart(long waitingBytes);

  /** Returns whether a new stream may be opened although replies are buffered. */
  boolean isPaced() {
    return false;
  }

  /** Returns false while the stream only has to stay open, so that silence is no failure. */
  boolean expectsReply() {
    return true;
  }

  /** Runs when a reply has arrived, and when the caller has taken one. */
  void bufferChanged() {}

  /** Handles a reply with a refusal that a retry may overcome. */
  void postponed(A reply) {}

  /**
   * Runs after a reply, a refusal or the end, before the caller learns of it. The lock is not held.
   */
  void afterEvent() {}

  /** Runs when the server has failed an attempt, which a tick retries. The lock is not held. */
  void afterFailure() {}

  /** Returns whether a timeout ends the call. If not, the call has no more timeouts. */
  boolean failsAfter(Failure timeout) {
    return true;
  }

  /** Returns the {@linkplain #sizeOf size} of the buffered replies. */
  final long waitingBytes() {
    return waitingBytes;
  }

  final boolean isOver() {
    return over;
  }

  /** Returns whether a stream is open. */
  final boolean isOpen() {
    return attempt != null;
  }

  /** Marks the call as complete: no further reply will arrive. */
  final void finish() {
    over = true;
    attempt = null;
  }

  /** Returns whether {@link #tick} has a timeout of the caller to enforce. */
  public final synchronized boolean hasTimeout() {
    return timeoutNanos != Long.MAX_VALUE;
  }

  /** Disables the timeout for all further replies. */
  final void waitForever() {
    timeoutNanos = Long.MAX_VALUE;
  }

  /**
   * Registers a task that runs now, whenever a reply is available, and when the call completes. The
   * task never runs concurrently with itself.
   */
  public final void onChange(Runnable next) {
    onChange(next, executor);
  }

  /** Registers a task like {@link #onChange(Runnable)}, but runs it on the given executor. */
  public final void onChange(Runnable next, Executor on) {
    task = () -> on.execute(() -> handleChanges(next));
    changed();
  }

  /** Schedules the registered task, because it may be able to make progress. */
  public final void changed() {
    afterEvent();
    Runnable next = task;
    if (next != null && changes.getAndIncrement() == 0) {
      next.run();
    }
  }

  private void handleChanges(Runnable next) {
    int handled = changes.get();
    do {
      next.run();
      handled = changes.addAndGet(-handled);
    } while (handled != 0);
  }

  /** Starts an attempt, unless one is in flight, a backoff is running, or the buffer must drain. */
  public final synchronized void beginIfDue() {
    if (over || attempt != null || (!pages.isEmpty() && !isPaced())) {
      return;
    }
    long now = System.nanoTime();
    Route route = usesLeader() ? leader.route() : staleRoute(now);
    if (route != null && (route != failedRoute || nextAttemptNanos - now <= 0)) {
      tries++;
      Attempt next = new Attempt(route, usesLeader());
      attempt = next;
      lastFailure = lastFailure.isEmpty() ? next + " has not responded yet" : lastFailure;
      try {
        next.stream = openStream(route, next);
      } catch (RuntimeException e) {
        lost(next, "could not be reached: " + e, false, e);
      }
    }
  }

  private @Nullable Route staleRoute(long now) {
    StaleRoute.Server server = leader.stale().get(begin, now);
    return server == null ? null : server.route();
  }

  private boolean usesLeader() {
    return !isStale() || needsLeader;
  }

  /** Replaces the current stream with a new one, provided that it has received a reply. */
  final synchronized void renew() {
    if (attempt != null && attempt.isAnswered) {
      attempt.cancel();
      attempt = null;
      nextAttemptNanos = System.nanoTime();
      beginIfDue();
    }
  }

  /** Enforces the timeouts and starts a retry if one is due. Returns whether the call is over. */
  public final boolean tick(long now) {
    Attempt silent = null;
    Failure end = null;
    synchronized (this) {
      if (over) {
        return true;
      }
      long waited = pages.isEmpty() && expectsReply() ? now - waitingSinceNanos : 0;
      if (waited > timeoutNanos) {
        Failure timeout = timedOut(timeoutNanos);
        end = failsAfter(timeout) ? timeout : null;
        waitForever();
      } else if (attempt == null) {
        end = leader.fatalFailureSince(nextAttemptNanos);
      } else if (attempt.isSilent(now, waited)) {
        silent = attempt;
      }
    }
    if (end != null) {
      fail(null, end);
      return true;
    }
    if (silent != null) {
      lost(silent, "does not respond", false, null);
    }
    beginIfDue();
    return false;
  }

  /** Returns the failure of a call that has waited this long. */
  public final synchronized Failure timedOut(long nanos) {
    Failure last = new Failure(Kind.UNAVAILABLE, lastFailure);
    if (!usesLeader() && attempt == null) {
      last = leader.stale().lastFailure();
    } else if (usesLeader() && (leader.route() == null || lastFailure.isEmpty())) {
      last = leader.lastFailureSince(waitingSinceNanos);
    }
    return Failure.timedOut(nanos, last);
  }

  /** Returns the next buffered reply without blocking, or null if there is none. */
  public final @Nullable A poll() {
    Page<A> page;
    synchronized (this) {
      page = pages.poll();
      if (page == null) {
        return null;
      }
      waitingSinceNanos = System.nanoTime();
      waitingBytes -= sizeOf(page.reply());
      bufferChanged();
    }
    page.consumed().run();
    return page.reply();
  }

  /** Returns the approximate heap that a buffered reply takes, in bytes. */
  static long sizeOf(MessageLite reply) {
    return (long) reply.getSerializedSize() + Limits.REPLY_OVERHEAD_BYTES;
  }

  /** Waits for the next reply. Returns null if the call has completed or failed. */
  public final @Nullable A take() throws InterruptedException {
    synchronized (this) {
      while (pages.isEmpty() && !over) {
        wait();
      }
    }
    return poll();
  }

  /** Like {@link #take()}, but also returns null after this time. */
  public final @Nullable A take(long nanos) throws InterruptedException {
    long start = System.nanoTime();
    synchronized (this) {
      long left = nanos;
      while (pages.isEmpty() && !over && left > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, left);
        left = nanos - (System.nanoTime() - start);
      }
    }
    return poll();
  }

  /** Returns why the call failed, once all buffered replies are taken; otherwise null. */
  public final synchronized @Nullable Failure failure() {
    return pages.isEmpty() ? failure : null;
  }

  /** Closes the call and discards buffered replies. Further reads fail, since data is missing. */
  public final void close() {
    Failure closed = new Failure(Kind.CLOSED, "the stream or its client is closed");
    synchronized (this) {
      pages.clear();
      failure = closed;
    }
    fail(null, closed);
  }

  final void fail(Failure why) {
    fail(null, why);
  }

  /** Fails the call, unless {@code last} is an attempt that has already been replaced. */
  private void fail(@Nullable Attempt last, Failure why) {
    synchronized (this) {
      if (over || (last != null && attempt != last)) {
        return;
      }
      if (attempt != null && attempt.stream != null) {
        attempt.stream.finish();
      }
      finish();
      failure = why;
      notifyAll();
    }
    changed();
  }

  /**
   * Handles a failed attempt: retries if the call can still fail over, and otherwise fails it.
   *
   * @param isBusy whether the server is only overloaded, which a new connection would make worse
   */
  private void lost(Attempt from, String why, boolean isBusy, @Nullable Throwable cause) {
    Failure failed = new Failure(Kind.UNAVAILABLE, from + " " + why, cause);
    synchronized (this) {
      if (attempt != from) {
        return;
      }
      long now = System.nanoTime();
      if (isBusy) {
        from.cancel();
      } else if (from.stream != null) {
        from.stream.abandon();
      }
      if (usesLeader() && !isBusy) {
        leader.failed(from.route);
      } else if (!usesLeader() && (!isBusy || tries > 2)) {
        leader.stale().failed(from.route, failed, now);
      }
      if (!isBound()) {
        attempt = null;
        failedRoute = from.route;
        lastFailure = failed.text();
        nextAttemptNanos = now + backoff.next();
        beginIfDue();
        return;
      }
    }
    fail(from, failed.withPrefix("connection lost: "));
  }

  /** Handles a redirect: the call now needs the leader, which the main connection finds. */
  private void redirected(Attempt from, Refusal refusal) {
    synchronized (this) {
      needsLeader = true;
    }
    lost(from, LeaderConnection.named(LeaderConnection.endpoint(refusal.getLeader())), false, null);
  }

  private void received(Attempt from, A reply, Runnable consumed) {
    A whole;
    synchronized (this) {
      if (attempt != from) {
        return;
      }
      from.isAnswered = true;
      backoff.reset();
      tries = 0;
      lastFailure = from + " stopped sending";
      whole = arrived(reply);
      boolean isLeft = !over && shouldRestart(waitingBytes);
      if (whole != null) {
        pages.add(new Page<>(whole, consumed));
        waitingBytes += sizeOf(whole);
        notifyAll();
      }
      if (isLeft) {
        renew();
      } else {
        waitingSinceNanos = System.nanoTime();
        bufferChanged();
      }
    }
    if (whole == null) {
      consumed.run();
    } else {
      changed();
    }
  }

  /** One attempt of the call: a stream to one server. */
  private final class Attempt implements Transport.Listener<A> {
    private final Route route;
    private final boolean isToLeader;

    /** The time when the attempt started, or when bytes of a large reply last arrived. */
    private volatile long activeNanos = System.nanoTime();

    private boolean isAnswered;
    private Transport.@Nullable Stream<?> stream;

    Attempt(Route route, boolean isToLeader) {
      this.route = route;
      this.isToLeader = isToLeader;
    }

    @Override
    public String toString() {
      return route.endpoint().toString();
    }

    void cancel() {
      if (stream != null) {
        stream.cancel();
      }
    }

    /**
     * Returns whether the attempt has timed out. A deposed leader closes its streams itself, unless
     * it hangs or is partitioned.
     *
     * @param waited how long the caller has waited for a reply, possibly across several attempts
     */
    boolean isSilent(long now, long waited) {
      if (stream != null && stream.isQueued()) {
        return false;
      }
      Route present = leader.route();
      boolean isReplaced = isToLeader && present != null && present != route;
      // The main connection shows that the leader is alive, and a new handshake would be no faster.
      // Behind a load balancer, this connection may lead to another server.
      boolean isBusy =
          isToLeader && !route.endpoint().isRelay() && stream != null && stream.isHandshaking();
      int patience = isBusy ? LeaderFinder.MAX_TIMES : Math.min(tries, LeaderFinder.MAX_TIMES);
      int times = isReplaced ? 1 : patience;
      long allowed =
          isAnswered && !isReplaced ? quietNanos : times * leader.tuning().silenceNanos();
      return Math.min(waited, now - activeNanos) > allowed;
    }

    @Override
    public void onMessage(A reply, Runnable consumed) {
      Refusal refusal = refusal(reply);
      if (refusal == null) {
        received(this, reply, consumed);
      } else if (refusal.getCode() == Code.NOT_LEADER) {
        redirected(this, refusal);
        afterFailure();
      } else if (Refusals.isRetryable(refusal.getCode())) {
        synchronized (StreamCall.this) {
          if (attempt == this) {
            postponed(reply);
          }
        }
        lost(this, Refusals.describe(refusal), refusal.getCode() == Code.OVERLOADED, null);
        afterEvent();
        afterFailure();
      } else {
        fail(this, Refusals.failure(refusal));
      }
    }

    @Override
    public void onProgress() {
      activeNanos = System.nanoTime();
    }

    @Override
    public void onClosed(Failure why) {
      if (why.kind() == Kind.DENIED) {
        fail(this, why.withPrefix(this + ": "));
      } else {
        lost(this, "closed the stream: " + why.text(), false, why.cause());
        afterFailure();
      }
    }
  }
}
