package io.ratiskv.it.chaos;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.LabNetwork;
import io.ratiskv.client.Tls;
import io.ratiskv.it.check.History;
import io.ratiskv.testing.ThreadKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The load of a chaos run: eight clients, each with up to four calls in flight and a timeout of one
 * second. The mix is 56 % append, 8 % put, 3 % put-if-absent, 3 % delete and 30 % get. Six clients
 * know one server and discover the leader through it; two know all servers. Every second client
 * makes blocking calls on several threads, so that its gets overtake its writes. The seed
 * determines which of these clients gets which {@link ThreadKind}.
 */
final class ChaosLoad implements AutoCloseable {
  private static final int CLIENTS = 8;
  private static final int PINNED = 6;
  private static final int CALLS_EACH = 4;
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /**
   * Limits the pause between calls: short enough for a long history, but leaving CPU time for the
   * servers.
   */
  private static final int MAX_PAUSE_MILLIS = 40;

  /**
   * The backoff after a failure. Without it, one second without a leader would fill the history
   * with unknown outcomes.
   */
  private static final int FAILED_PAUSE_MILLIS = 250;

  private final ChaosKeys keys = new ChaosKeys();
  private final List<ChaosClient> clients = new ArrayList<>();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final AtomicLong answered = new AtomicLong();
  private final AtomicReference<@Nullable Throwable> broken = new AtomicReference<>();

  /** Tracks running work: one party per call slot and per pending resolve, plus this object. */
  private final Phaser running = new Phaser(1);

  private volatile boolean stopping;

  /** When a call last succeeded. Guarded by this object, as is the next field. */
  private long answeredNanos = System.nanoTime();

  private long longestOutageNanos;

  ChaosLoad(
      ChaosCluster cluster,
      LabNetwork network,
      History history,
      Coverage coverage,
      StatusWatch watch,
      long seed) {
    List<ThreadKind> kinds = new ArrayList<>(List.of(ThreadKind.values()));
    Collections.shuffle(kinds, new Random(seed));
    List<String> ids = cluster.ids();
    for (int i = 0; i < CLIENTS; i++) {
      List<String> known = i < PINNED ? List.of(ids.get(i % ids.size())) : ids;
      KvClient kv = network.carryPatiently(builder(cluster, known)).timeout(TIMEOUT).build();
      var threads = i % 2 == 1 ? kinds.get(i / 2).open(CALLS_EACH) : null;
      clients.add(new ChaosClient(i, kv, threads, history, coverage, watch));
    }
  }

  /** Returns a builder for a client that knows the given servers. */
  static KvClientBuilder builder(ChaosCluster cluster, List<String> ids) {
    KvClientBuilder builder =
        KvClient.builder()
            .endpoints(ids.stream().map(cluster::endpoint).toList())
            .cluster(cluster.name());
    Tls tls = cluster.tls();
    return tls == null ? builder : builder.tls(tls);
  }

  void start(long seed) {
    Random seeds = new Random(seed);
    for (ChaosClient client : clients) {
      for (int i = 0; i < CALLS_EACH; i++) {
        running.register();
        Random random = new Random(seeds.nextLong());
        timer.execute(() -> next(client, random));
      }
    }
  }

  /** Makes the next call of one slot. Only one thread at a time uses the slot's {@code random}. */
  private void next(ChaosClient client, Random random) {
    if (stopping) {
      running.arriveAndDeregister();
      return;
    }
    var _ =
        call(client, random)
            .whenComplete((ended, failure) -> {
              if (failure != null) {
                broken.compareAndSet(null, failure);
                running.arriveAndDeregister();
              } else {
                after(ended, client, random);
              }
            });
  }

  private CompletableFuture<ChaosClient.Ended> call(ChaosClient client, Random random) {
    int dice = random.nextInt(100);
    if (dice < 14) {
      String key = keys.putable(random);
      return dice < 8
          ? client.put(key, random)
          : dice < 11 ? client.putIfAbsent(key, random) : client.delete(key, random);
    }
    String key = keys.any(random);
    return dice < 70 ? client.append(key, random) : client.get(key);
  }

  private void after(ChaosClient.Ended ended, ChaosClient client, Random random) {
    if (ended.ok()) {
      recordAnswer();
    } else {
      running.register();
      var _ =
          ended
              .settled()
              .whenComplete((settled, failure) -> {
                if (failure != null) {
                  broken.compareAndSet(null, failure);
                }
                running.arriveAndDeregister();
              });
    }
    int pause = ended.ok() ? random.nextInt(MAX_PAUSE_MILLIS) : FAILED_PAUSE_MILLIS;
    var _ = timer.schedule(() -> next(client, random), pause, TimeUnit.MILLISECONDS);
  }

  private synchronized void recordAnswer() {
    long now = System.nanoTime();
    longestOutageNanos = Math.max(longestOutageNanos, now - answeredNanos);
    answeredNanos = now;
    answered.incrementAndGet();
  }

  /** Returns the longest time between two successful calls of any clients. */
  synchronized Duration longestOutage() {
    return Duration.ofNanos(longestOutageNanos);
  }

  long failedResolves() {
    return clients.stream().mapToLong(ChaosClient::failedResolves).sum();
  }

  /** Returns the number of successful calls so far. */
  long answered() {
    return answered.get();
  }

  ChaosKeys keys() {
    return keys;
  }

  /** Stops making calls, and waits for all pending calls and resolves. */
  void stop(Duration timeout) throws InterruptedException {
    stopping = true;
    int phase = running.arrive();
    try {
      running.awaitAdvanceInterruptibly(phase, timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new AssertionError(running.getUnarrivedParties() + " calls never ended", e);
    }
    Throwable failure = broken.get();
    if (failure != null) {
      throw new AssertionError("a client broke its contract", failure);
    }
  }

  @Override
  public void close() {
    stopping = true;
    timer.shutdownNow();
    clients.forEach(ChaosClient::close);
  }
}
