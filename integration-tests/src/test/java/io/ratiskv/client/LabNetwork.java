package io.ratiskv.client;

import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.client.internal.net.Channels;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.ServerMessage;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An unreliable network between clients and servers. Each message is delayed by 0 to 26 ms, one in
 * ten is lost, and one in ten is duplicated. For one request in ten, an extra copy arrives 0.2 to
 * 2.2 s late.
 *
 * <p>A lost request is never executed; the request of a lost reply was. Streams stay open, so
 * clients must detect the loss themselves. The faults are seeded, but thread interleaving is not.
 * Any number of clients may share one network.
 */
public final class LabNetwork implements AutoCloseable {
  private static final int ONE_IN = 10;
  private static final int MAX_DELAY_MICROS = 26_000;
  private static final int MIN_HOLD_MICROS = 200_000;
  private static final int MAX_HOLD_MICROS = 2_200_000;

  /** Observes all requests and responses, including those that are then lost. */
  public interface Observer {
    /** Reports a request before its response can arrive. Called on any thread; must not block. */
    void sent(ClientMessage request);

    /** Reports a response. Called on any thread; must not block. */
    void answered(String endpoint, ServerMessage answer);
  }

  private final Channels channels;

  /** Guarded by its own monitor. */
  private final Random random;

  private volatile boolean bad = true;
  private volatile boolean deaf;
  private volatile Predicate<String> blocked = endpoint -> false;
  private volatile Observer observer = new Unobserved();

  /** Delivers all messages in both directions, so streams need no locks. */
  private final ScheduledThreadPoolExecutor thread =
      new ScheduledThreadPoolExecutor(
          1,
          task -> {
            Thread made = new Thread(task, "lab-network");
            made.setDaemon(true);
            return made;
          });

  private final AtomicLong lostRequests = new AtomicLong();
  private final AtomicLong lostReplies = new AtomicLong();
  private final AtomicLong unheardWrites = new AtomicLong();
  private final AtomicLong heardWrites = new AtomicLong();
  private final AtomicLong doubled = new AtomicLong();
  private final AtomicLong held = new AtomicLong();

  public LabNetwork(long seed) {
    this(seed, null);
  }

  /** Creates a network whose clients all have these credentials; null for plaintext. */
  public LabNetwork(long seed, @Nullable Tls tls) {
    channels = tls == null ? Channels.PLAIN : new Channels(tls.files());
    random = new Random(seed);
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    thread.setRemoveOnCancelPolicy(true);
  }

  /** Connects the builder's client through this network, with short timeouts to detect losses. */
  public KvClientBuilder carry(KvClientBuilder builder) {
    return builder.transport(() -> new LabTransport(this, channels)).tuning(LabTransport.QUICK);
  }

  /**
   * Does the same as {@link #carry}, with timeouts long enough for many clients on a busy machine.
   */
  public KvClientBuilder carryPatiently(KvClientBuilder builder) {
    return carry(builder).tuning(LabTransport.PATIENT);
  }

  /** Leaves the builder's client on the real network, where no pause makes it leave a server. */
  public static KvClientBuilder toleratingPauses(KvClientBuilder builder) {
    Duration minute = Duration.ofMinutes(1);
    Duration step = Duration.ofMillis(10);
    return builder.tuning(Tuning.of(minute, minute, step, step, step.multipliedBy(10)));
  }

  /** Enables or disables the faults. They are enabled initially. */
  public void setBad(boolean nowBad) {
    bad = nowBad;
  }

  /** Sets whether all responses are dropped, even while the faults are disabled. */
  public void setDeaf(boolean nowDeaf) {
    deaf = nowDeaf;
  }

  /** Refuses connections to these endpoints from now on. */
  public void block(Predicate<String> endpoints) {
    blocked = endpoints;
  }

  boolean isBlocked(String endpoint) {
    return blocked.test(endpoint);
  }

  public void observe(Observer newObserver) {
    observer = newObserver;
  }

  void sent(ClientMessage request) {
    observer.sent(request);
  }

  void answered(Endpoint endpoint, ServerMessage answer) {
    if (answer.hasApplied() && !answer.getApplied().getDuplicate()) {
      (deaf ? unheardWrites : heardWrites).incrementAndGet();
    }
    observer.answered(endpoint.toString(), answer);
  }

  /** Returns the number of messages lost, duplicated or held back so far. */
  public long mishaps() {
    return lostRequests.get() + lostReplies.get() + doubled.get() + held.get();
  }

  /** Returns the number of responses lost so far. */
  public long lostReplies() {
    return lostReplies.get();
  }

  /** Returns the number of batches whose first reply came while {@link #setDeaf} was off. */
  public long heardWrites() {
    return heardWrites.get();
  }

  /** Returns the number of applied batches whose first reply {@link #setDeaf} dropped. */
  public long unheardWrites() {
    return unheardWrites.get();
  }

  /** Returns a summary of the faults so far. */
  public String describe() {
    return String.format(
        "%d requests lost, %d replies lost, %d messages doubled, %d held back",
        lostRequests.get(), lostReplies.get(), doubled.get(), held.get());
  }

  /** Returns whether every kind of fault has occurred. */
  public boolean wasBad() {
    return lostRequests.get() > 0 && lostReplies.get() > 0 && doubled.get() > 0 && held.get() > 0;
  }

  /** Schedules a request's {@code arrival} zero, one or two times. Returns false if it is lost. */
  boolean request(Runnable arrival) {
    return carry(arrival, lostRequests);
  }

  /** Schedules a reply's {@code arrival} zero, one or two times. Returns false if it is lost. */
  boolean reply(Runnable arrival) {
    if (deaf) {
      lostReplies.incrementAndGet();
      return false;
    }
    return carry(arrival, lostReplies);
  }

  private boolean carry(Runnable arrival, AtomicLong lost) {
    if (hits()) {
      lost.incrementAndGet();
      return false;
    }
    after(bad ? dice(MAX_DELAY_MICROS) : 0, arrival);
    if (hits()) {
      doubled.incrementAndGet();
      after(dice(MAX_DELAY_MICROS), arrival);
    }
    return true;
  }

  /** Schedules {@code arrival} with a long delay in one call out of ten; otherwise does nothing. */
  void holdBack(Runnable arrival) {
    if (hits()) {
      held.incrementAndGet();
      after(MIN_HOLD_MICROS + dice(MAX_HOLD_MICROS - MIN_HOLD_MICROS), arrival);
    }
  }

  void after(long micros, Runnable task) {
    try {
      var _ = thread.schedule(task, micros, TimeUnit.MICROSECONDS);
    } catch (RejectedExecutionException e) {
      // The test is over.
    }
  }

  private boolean hits() {
    return bad && dice(ONE_IN) == 0;
  }

  private int dice(int sides) {
    synchronized (random) {
      return random.nextInt(sides);
    }
  }

  private static final class Unobserved implements Observer {
    @Override
    public void sent(ClientMessage request) {}

    @Override
    public void answered(String endpoint, ServerMessage answer) {}
  }

  /** Drops the messages in flight. Close the clients first. */
  @Override
  public void close() {
    thread.shutdownNow();
  }
}
