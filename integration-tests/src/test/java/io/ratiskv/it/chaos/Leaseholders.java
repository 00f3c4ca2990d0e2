package io.ratiskv.it.chaos;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.LabNetwork;
import io.ratiskv.client.Lease;
import io.ratiskv.client.LeaseEndedException;
import io.ratiskv.client.PutResult;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.chaos.Coverage.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentMap;

/**
 * Three clients that compete for one leased key, and also put keys with a TTL. No two clients may
 * believe at the same time that they hold the key, and no key may expire early.
 *
 * <p>Each client decides by its own clock whether its lease is held. All clients run in this JVM,
 * so their times are comparable.
 */
final class Leaseholders implements AutoCloseable {
  private static final int CLIENTS = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** The minimum lease TTL, which is shorter than many faults. */
  private static final Duration TTL = Duration.ofSeconds(1);

  private static final int MAX_PAUSE_MILLIS = 100;
  private static final int MAX_HELD_MILLIS = 1500;
  private static final String ALL = "leases/";
  private static final String HELD = ALL + "held";

  private final ChaosCluster cluster;
  private final Coverage coverage;
  private final List<KvClient> clients = new ArrayList<>();
  private final ClientLoops loops = new ClientLoops();
  private final Queue<String> problems = new ConcurrentLinkedQueue<>();

  /** The clients that may still hold the key. Guarded by this. */
  private final List<Holder> holders = new ArrayList<>();

  /** Maps each key with a TTL to its earliest allowed expiry, in {@code nanoTime}. */
  private final ConcurrentMap<String, Long> expiring = new ConcurrentHashMap<>();

  private volatile boolean stopping;

  private record Holder(int client, Lease lease, long version) {}

  Leaseholders(ChaosCluster cluster, LabNetwork network, Coverage coverage) {
    this.cluster = cluster;
    this.coverage = coverage;
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(
          network
              .carryPatiently(ChaosLoad.builder(cluster, cluster.ids()))
              .timeout(TIMEOUT)
              .build());
    }
  }

  void start(long seed) {
    loops.start("leaseholder", CLIENTS, seed, this::run);
  }

  private void run(int client, Random random) {
    try {
      for (int number = 0; !stopping; number++) {
        try {
          take(client, random);
          expire(client, ALL + client + "/" + number, random);
        } catch (KvException e) {
          var _ = ExpectedFailures.of(e);
        }
        Pause.millis(random.nextInt(MAX_PAUSE_MILLIS));
      }
    } catch (RuntimeException | AssertionError e) {
      problems.add("a client with a lease broke its contract: " + e);
    }
  }

  /** Takes the key if it is free, and holds it for a while. */
  private void take(int client, Random random) {
    KvClient kv = clients.get(client);
    try (Lease lease = kv.lease(TTL)) {
      PutResult put;
      try {
        put = kv.put(HELD, Integer.toString(client), lease, If.absent());
      } catch (LeaseEndedException e) {
        // A fault can delay the put beyond the TTL. By then the client must know that the lease is
        // lost.
        if (lease.isHeld()) {
          throw e;
        }
        coverage.count(Event.LEASE_LOST);
        return;
      }
      if (put.applied()) {
        add(new Holder(client, lease, put.version()));
        Pause.millis(random.nextInt(MAX_HELD_MILLIS));
        coverage.count(lease.isHeld() ? Event.LEASE_HELD : Event.LEASE_LOST);
      }
    }
  }

  /**
   * Records a new holder, and checks that all holders with lower versions have lost their leases.
   */
  private synchronized void add(Holder taker) {
    holders.removeIf(holder -> !holder.lease().isHeld());
    holders.add(taker);
    long last = holders.stream().mapToLong(Holder::version).max().orElse(0);
    holders.stream()
        .filter(holder -> holder.version() < last && holder.lease().isHeld())
        .forEach(holder -> problems.add(holder + " holds what was taken at version " + last));
  }

  /** Puts a key with a TTL, and checks that no such key has expired early. */
  private void expire(int client, String key, Random random) {
    KvClient kv = clients.get(client);
    Duration ttl = Duration.ofMillis(1 + random.nextInt(1500));
    long end = System.nanoTime() + ttl.toNanos();
    kv.put(key, key, Expiry.after(ttl));
    expiring.put(key, end);
    List<String> keys = expiring.keySet().stream().limit(100).toList();
    List<GetResult> results = kv.getAll(keys);
    long now = System.nanoTime();
    for (int i = 0; i < keys.size(); i++) {
      Long notBefore = results.get(i).found() ? null : expiring.remove(keys.get(i));
      if (notBefore != null) {
        coverage.count(Event.KEY_EXPIRED);
        if (now - notBefore < 0) {
          problems.add(keys.get(i) + " expired early");
        }
      }
    }
  }

  /**
   * Stops the clients, waits for all keys to expire, and returns the problems found. The cluster
   * must be healed.
   */
  List<String> judge() throws InterruptedException {
    stopping = true;
    loops.awaitEnd();
    try (KvClient kv =
        ChaosLoad.builder(cluster, cluster.ids()).timeout(Eventually.TIMEOUT).build()) {
      Eventually.until("all that had to expire is gone", () -> kv.count(KeyRange.prefix(ALL)) == 0);
    }
    return List.copyOf(problems);
  }

  @Override
  public void close() {
    stopping = true;
    clients.forEach(KvClient::close);
  }
}
