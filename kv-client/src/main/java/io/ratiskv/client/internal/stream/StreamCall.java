package io.ratiskv.client.internal.stream;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.Refusals;
import io.ratiskv.client.internal.leader.Backoff;
import io.ratiskv.client.internal.leader.LeaderConnection;
import io.ratiskv.client.internal.leader.LeaderFinder;
import io.ratiskv.client.internal.leader.Route;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.jspecify.annotations.Nullable;

/**
 * A call that the leader answers with a stream of replies. It takes the {@link Route} of the
 * client's connection to the leader and follows no redirect itself, so it leaves a server when the
 * writes do.
 *
 * <p>Its replies wait until they are taken. The transport bounds their number, or {@link
 * #isTooMuch} does. Thread-safe; subclasses are called with the lock.
 *
 * @param <A> a reply
 */
public abstract class StreamCall<A extends MessageLite> {
  private record Page<A>(A reply, Runnable consumed) {}

  /** What a small reply takes in memory beside its bytes, about. */
  private static final int REPLY_OVERHEAD = 256;

  private final LeaderConnection leader;
  private final Runnable begin = this::beginIfDue;
  private final Executor executor;
  private final long quietNanos;

  /** Submits the task of {@link #onChange}. */
  private volatile @Nullable Runnable task;

  /** Changes that the task hasn't seen. The thread that raises it from 0 runs the task. */
  private final AtomicInteger changes = new AtomicInteger();

  /** Guarded by this object, as all below. */
  private final Backoff backoff;

  private final ArrayDeque<Page<A>> pages = new ArrayDeque<>();
  private long waitingBytes;
  private long timeoutNanos;

  /** Null during a pause, and at the end. */
  private @Nullable Attempt attempt;

  private long nextAttemptNanos = System.nanoTime();

  /** Attempts since a server last answered. */
  private int tries;

  /** The route of the last failed attempt. The pause applies only to this route. */
  private @Nullable Route failedRoute;

  /** A server before release 0.3.0 has refused to serve it without being the leader. */
  private boolean needsLeader;

  /** Since when the caller has nothing to take. */
  private long waitingSinceNanos = System.nanoTime();

  private boolean over;

  /** Null if it has ended well. */
  private @Nullable Failure failure;

  private String lastFailure = "";

  /**
   * @param executor runs the task of {@link #onChange}
   * @param quietNanos after this time without a further reply it begins another stream
   * @param timeoutNanos how long its caller waits for the first reply, and for each one after that
   */
  StreamCall(LeaderConnection leader, Executor executor, long quietNanos, long timeoutNanos) {
    this.leader = leader;
    this.executor = executor;
    this.quietNanos = quietNanos;
    this.timeoutNanos = timeoutNanos;
    this.backoff = new Backoff(leader.tuning());
  }

  /** What exceptions call it. */
  public abstract String name();

  /** Opens a stream to a server, and sends the request. */
  abstract Transport.Stream<?> ask(Route route, Transport.Listener<A> listener);

  /** Null if the reply is none. */
  abstract @Nullable Refusal refusal(A reply);

  /** Returns what the caller gets; null if more replies belong to it. */
  abstract @Nullable A arrived(A reply);

  /** Whether any server may answer it, not only the leader. */
  boolean isStale() {
    return false;
  }

  /** Whether it can't go on elsewhere if it loses its server now. */
  boolean isBound() {
    return false;
  }

  /**
   * Whether to end the stream, and go on with another one when the caller has taken all replies.
   *
   * @param waitingBytes what the caller hadn't taken when the last reply arrived
   */
  abstract boolean isTooMuch(long waitingBytes);

  /** What has just arrived is the last reply. */
  final void finish() {
    over = true;
    attempt = null;
  }

  /** From now on its caller waits for as long as it takes. */
  final void waitForever() {
    timeoutNanos = Long.MAX_VALUE;
  }

  /**
   * Has a task run now, and whenever there is a reply to take or this has ended. It never runs
   * twice at a time.
   */
  public final void onChange(Runnable next) {
    onChange(next, executor);
  }

  /** As {@link #onChange(Runnable)}, on another executor. */
  public final void onChange(Runnable next, Executor on) {
    task = () -> on.execute(() -> handleChanges(next));
    changed();
  }

  /** Has the task run, since it may go on. */
  public final void changed() {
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

  /** Sends it to the leader, unless it is under way, pauses, or has replies to take. */
  public final synchronized void beginIfDue() {
    if (over || attempt != null || !pages.isEmpty()) {
      return;
    }
    long now = System.nanoTime();
    Route route = usesLeader() ? leader.route() : leader.stale().get(begin, now);
    if (route != null && (route != failedRoute || nextAttemptNanos - now <= 0)) {
      tries++;
      Attempt next = new Attempt(route, usesLeader());
      attempt = next;
      lastFailure = lastFailure.isEmpty() ? next + " has not responded yet" : lastFailure;
      try {
        next.stream = ask(route, next);
      } catch (RuntimeException e) {
        lost(next, "could not be reached: " + e, false, e);
      }
    }
  }

  private boolean usesLeader() {
    return !isStale() || needsLeader;
  }

  /** Begins another stream in place of one that was answered. */
  final synchronized void renew() {
    if (attempt != null && attempt.isAnswered) {
      attempt.cancel();
      attempt = null;
      nextAttemptNanos = System.nanoTime();
      beginIfDue();
    }
  }

  /** Returns whether it has ended. */
  public final boolean tick(long now) {
    Attempt silent = null;
    Failure end = null;
    synchronized (this) {
      if (over) {
        return true;
      }
      long waited = pages.isEmpty() ? now - waitingSinceNanos : 0;
      if (waited > timeoutNanos) {
        end = late();
      } else if (attempt == null) {
        end = leader.hopelessSince(nextAttemptNanos);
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

  private Failure late() {
    Failure last = new Failure(Kind.UNAVAILABLE, lastFailure);
    if (!usesLeader() && attempt == null) {
      last = leader.stale().trouble();
    } else if (usesLeader() && (leader.route() == null || lastFailure.isEmpty())) {
      last = leader.troubleSince(waitingSinceNanos);
    }
    return Failure.late(timeoutNanos, last);
  }

  /** Returns the next reply; null if there is none yet, or no more. */
  public final @Nullable A poll() {
    Page<A> page;
    synchronized (this) {
      page = pages.poll();
      if (page == null) {
        return null;
      }
      waitingSinceNanos = System.nanoTime();
      waitingBytes -= sizeOf(page.reply());
    }
    page.consumed().run();
    return page.reply();
  }

  private static long sizeOf(MessageLite reply) {
    return (long) reply.getSerializedSize() + REPLY_OVERHEAD;
  }

  /** Waits for the next reply, and returns it as {@link #poll} does; null if there is no more. */
  public final @Nullable A take() throws InterruptedException {
    synchronized (this) {
      while (pages.isEmpty() && !over) {
        wait();
      }
    }
    return poll();
  }

  /** Why there is no further reply to take; null if there may be one, or if it has ended well. */
  public final synchronized @Nullable Failure failure() {
    return pages.isEmpty() ? failure : null;
  }

  /** Ends it. Taking further replies fails, since some are missing. */
  public final void close() {
    Failure closed = new Failure(Kind.CLOSED, "the stream or its client is closed");
    synchronized (this) {
      pages.clear();
      failure = closed;
    }
    fail(null, closed);
  }

  /** Ends it, unless it goes on without the given attempt. */
  private void fail(@Nullable Attempt last, Failure why) {
    synchronized (this) {
      if (over || (last != null && attempt != last)) {
        return;
      }
      if (attempt != null) {
        attempt.cancel();
      }
      finish();
      failure = why;
      notifyAll();
    }
    changed();
  }

  /**
   * The attempt has ended, and another one follows if that is possible.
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
    fail(from, failed.behind("connection lost: "));
  }

  /** Only the leader may serve it. The connection to the leader finds out where that is. */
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
      boolean isLeft = !over && isTooMuch(waitingBytes);
      if (whole != null) {
        pages.add(new Page<>(whole, consumed));
        waitingBytes += sizeOf(whole);
        notifyAll();
      }
      if (isLeft) {
        renew();
      } else {
        waitingSinceNanos = System.nanoTime();
      }
    }
    if (whole == null) {
      consumed.run();
    } else {
      changed();
    }
  }

  /** One stream to one server. */
  private final class Attempt implements Transport.Listener<A> {
    private final Route route;
    private final boolean isToLeader;

    /** When it began, or when bytes of a large reply last arrived. */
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
     * Whether to give it up. A server that has lost the leadership ends its streams itself, unless
     * it is frozen or cut off.
     *
     * @param waited for how long the caller has had nothing to take, perhaps since earlier attempts
     */
    boolean isSilent(long now, long waited) {
      Route present = leader.route();
      boolean isReplaced = isToLeader && present != null && present != route;
      int times = isReplaced ? 1 : Math.min(tries, LeaderFinder.MAX_TIMES);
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
      } else if (Refusals.isRetryable(refusal.getCode())) {
        lost(this, Refusals.describe(refusal), refusal.getCode() == Code.OVERLOADED, null);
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
        fail(this, why.behind(this + ": "));
      } else {
        lost(this, "closed the stream: " + why.text(), false, why.cause());
      }
    }
  }
}
