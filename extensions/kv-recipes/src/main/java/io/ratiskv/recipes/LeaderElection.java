package io.ratiskv.recipes;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.internal.KeyText;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Elects one of several processes as the leader, and another one when it fails. A candidate stays
 * in the election until it is closed, even after it was the leader, after its listener failed, or
 * after an outage. Thread-safe.
 *
 * <p>The leader holds a {@link KvLock}, with the same limits: a paused leader may continue briefly
 * after its successor was elected. Fence the leader's work with the key or the token.
 */
public final class LeaderElection implements AutoCloseable {
  /**
   * Receives notifications when a candidate gains or loses the leadership. One thread of the
   * election calls both methods. They should return quickly, because {@link #ended} cannot be
   * called while {@link #elected} runs.
   */
  public interface Listener {
    /**
     * Called when the candidate becomes the leader. If this method throws, the candidate resigns.
     *
     * @param key exists for as long as this candidate is the leader; see {@link KvLock.Held#key}
     * @param token the fencing token; see {@link KvLock.Held#token}
     */
    default void elected(String key, long token) {}

    /**
     * Called once after each {@link #elected}: before the leadership is released, or as soon as
     * another candidate may have been elected.
     */
    default void ended() {}
  }

  /** One leadership term of this candidate. Completing {@code resigned} ends it. */
  private record Term(KvLock.Held held, CompletableFuture<Void> resigned) {}

  private final KvClient kv;
  private final TurnQueue candidates;
  private final Listener listener;
  private final BackgroundTask task;

  /** Null unless this candidate is the leader. */
  private volatile @Nullable Term term;

  /** Whether the thread may be in the listener, which must not be interrupted. */
  private volatile boolean isNotifying;

  private LeaderElection(KvClient kv, String name, TurnQueue candidates, Listener listener) {
    this.kv = kv;
    this.candidates = candidates;
    this.listener = requireNonNull(listener, "listener");
    this.task = new BackgroundTask("election " + KeyText.of(name), this::campaign);
  }

  /**
   * Enters an election. Returns immediately.
   *
   * @param kv closing it ends the candidacy
   * @param name identifies the election; not empty, and without {@code #}
   * @param candidate the name that {@link #leader} returns for this candidate
   * @param ttl how long a crashed leader delays its successor; at least 1 second
   */
  public static LeaderElection join(
      KvClient kv, String name, String candidate, Duration ttl, Listener listener) {
    TurnQueue candidates = TurnQueue.of(kv, name, ttl, candidate, 1);
    LeaderElection election = new LeaderElection(kv, name, candidates, listener);
    election.task.start();
    return election;
  }

  /**
   * Returns whether this candidate is the leader, without contacting the cluster. The result is
   * false from the moment when its lease may have expired. A process that is paused after this call
   * may lose the leadership before it acts on the result.
   */
  public boolean isLeader() {
    Term current = term;
    return current != null && current.held().isHeld();
  }

  /**
   * Reads the name of the current leader from the cluster; empty if there is none. The leader
   * itself may not have been notified yet.
   *
   * @throws KvException if the cluster is unavailable or rejects the request
   */
  public Optional<String> leader() {
    return candidates.holder();
  }

  /**
   * Gives up the leadership and stays in the election, behind the waiting candidates. Returns
   * immediately; {@link Listener#ended} follows. Does nothing if this candidate is not the leader.
   * The listener may call this method.
   */
  public void resign() {
    Term current = term;
    if (current != null) {
      current.resigned().complete(null);
    }
  }

  /**
   * Leaves the election. If this candidate is the leader, its listener is notified before the
   * leadership is released. Waits for both, even on an interrupted thread, unless the listener
   * calls this method.
   */
  @Override
  public void close() {
    task.close(() -> !isNotifying);
  }

  private void campaign() throws InterruptedException {
    KvLock.Held held = candidates.tryAcquire(Deadline.never()).orElseThrow();
    // Set before the check for a close, so that a later close does not interrupt the listener.
    isNotifying = true;
    try (held) {
      if (!task.closed().isDone() && held.isHeld()) {
        lead(new Term(held, new CompletableFuture<>()));
      }
    } finally {
      isNotifying = false;
    }
  }

  private void lead(Term next) {
    term = next;
    try {
      notifyListener(() -> listener.elected(next.held().key(), next.held().token()));
      awaitEnd(next);
    } finally {
      term = null;
      notifyListener(listener::ended);
    }
  }

  /**
   * Calls the listener, and wraps what it throws. A {@link KvException} of another client, or an
   * {@link InterruptedException}, must not be mistaken for a failure or the end of the election.
   */
  private static void notifyListener(Runnable call) {
    try {
      call.run();
    } catch (Throwable e) {
      throw new IllegalStateException("the listener threw an exception", e);
    }
  }

  /**
   * Waits until the term ends. That includes an operator deleting the leader's key, which elects
   * the next candidate.
   */
  private void awaitEnd(Term current) {
    KvLock.Held held = current.held();
    while (held.isHeld() && !current.resigned().isDone() && !task.closed().isDone()) {
      try (Trigger deletion = new Trigger(kv, held.key())) {
        task.awaitAny(held.lost(), current.resigned(), deletion.fired());
        if (deletion.hasFiredFor(held.key())) {
          return;
        }
      }
      task.pause(held.lost(), current.resigned());
    }
  }
}
