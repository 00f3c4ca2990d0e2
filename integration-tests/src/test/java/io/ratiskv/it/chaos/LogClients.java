package io.ratiskv.it.chaos;

import io.ratiskv.client.ClientClosedException;
import io.ratiskv.client.Codec;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.LabNetwork;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.RefusedException;
import io.ratiskv.it.Eventually;
import io.ratiskv.recipes.KvLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Two clients that append unique values to a log. Both also run one consumer, which copies the
 * items to a second log, and the first follows the log. In the end, all must agree on one order.
 */
final class LogClients implements AutoCloseable {
  private static final int CLIENTS = 2;
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final int MAX_PAUSE_MILLIS = 200;
  private static final String EVENTS = "logs/events";
  private static final String COPY = "logs/copy";

  /** Stands for the position of an append that was not applied. */
  private static final long ABSENT = 0;

  private final ChaosCluster cluster;
  private final boolean isUpgraded;
  private final List<KvClient> clients = new ArrayList<>();
  private final List<Thread> appenders = new ArrayList<>();

  /** The position of each value whose outcome is known. */
  private final Map<String, Long> outcomes = new ConcurrentHashMap<>();

  /** The highest position that any client has seen. */
  private final AtomicLong highest = new AtomicLong();

  private final Queue<String> followed = new ConcurrentLinkedQueue<>();
  private final Queue<String> problems = new ConcurrentLinkedQueue<>();
  private volatile boolean stopping;

  private interface Task {
    void run() throws InterruptedException;
  }

  /**
   * Creates the clients.
   *
   * @param isUpgraded false if a member runs the previous release, so that every append must fail
   */
  LogClients(ChaosCluster cluster, LabNetwork network, boolean isUpgraded) {
    this.cluster = cluster;
    this.isUpgraded = isUpgraded;
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(
          network
              .carryPatiently(ChaosLoad.builder(cluster, cluster.ids()))
              .timeout(TIMEOUT)
              .build());
    }
  }

  private static KvLog<String> log(KvClient kv, String name) {
    return new KvLog<>(kv, name, Codec.strings());
  }

  void start(long seed) {
    for (int i = 0; i < CLIENTS; i++) {
      KvClient kv = clients.get(i);
      String name = "log-" + i;
      Random random = new Random(seed + i);
      appenders.add(start(name, () -> append(log(kv, EVENTS), name, random)));
      start(name + "-consumer", () -> copy(kv));
    }
    start("log-follower", () -> log(clients.getFirst(), EVENTS).follow(0, this::see));
  }

  private Thread start(String name, Task task) {
    return Thread.ofVirtual()
        .name(name)
        .start(() -> {
          try {
            task.run();
          } catch (InterruptedException | RuntimeException | AssertionError e) {
            if (!(stopping && e instanceof ClientClosedException)) {
              problems.add(name + " broke its contract: " + e);
            }
          }
        });
  }

  private void append(KvLog<String> log, String client, Random random) {
    for (int number = 0; !stopping; number++) {
      String value = client + "/" + number;
      long before = highest.get();
      try {
        long position = log.append(value);
        outcomes.put(value, position);
        highest.accumulateAndGet(position, Math::max);
        if (position <= before || !isUpgraded) {
          problems.add("%s got position %d after %d was seen".formatted(value, position, before));
        }
      } catch (KvException e) {
        if (isUpgraded || !(e instanceof RefusedException)) {
          var _ = ExpectedFailures.of(e);
        }
        if (e.outcome() == Outcome.NOT_APPLIED) {
          outcomes.put(value, ABSENT);
        }
      }
      Pause.millis(random.nextInt(MAX_PAUSE_MILLIS));
    }
  }

  private void see(KvLog.Item<String> item) {
    highest.accumulateAndGet(item.position(), Math::max);
    followed.add(item.value());
  }

  private static void copy(KvClient kv) throws InterruptedException {
    KvLog<String> copy = log(kv, COPY);
    while (true) {
      try {
        log(kv, EVENTS)
            .consume("copy", 20, (tx, items) -> items.forEach(it -> copy.append(tx, it.value())));
      } catch (ClientClosedException e) {
        throw e;
      } catch (KvException e) {
        // A full disk ends a consumer.
        var _ = ExpectedFailures.of(e);
        Pause.millis(MAX_PAUSE_MILLIS);
      }
    }
  }

  /** Stops the clients once the readers of the healed cluster have caught up. Returns problems. */
  List<String> judge() throws InterruptedException {
    stopping = true;
    for (Thread appender : appenders) {
      if (!appender.join(Eventually.TIMEOUT)) {
        throw new AssertionError("a call of " + appender.getName() + " never ended");
      }
    }
    try (KvClient kv =
        ChaosLoad.builder(cluster, cluster.ids()).timeout(Eventually.TIMEOUT).build()) {
      KvLog<String> events = log(kv, EVENTS);
      Eventually.until(
          "the readers of the log have caught up",
          () ->
              !problems.isEmpty()
                  || (events.position("copy") == events.last()
                      && followed.size() >= all(events).size()));
      close();
      // An append that had timed out may still arrive, so the log is read last.
      List<String> copied = all(log(kv, COPY)).stream().map(KvLog.Item::value).toList();
      compare(all(events), copied);
    }
    return List.copyOf(problems);
  }

  private static List<KvLog.Item<String>> all(KvLog<String> log) {
    return log.read(0, Integer.MAX_VALUE);
  }

  private void compare(List<KvLog.Item<String>> items, List<String> copied) {
    Map<String, Long> positions = new HashMap<>();
    for (KvLog.Item<String> item : items) {
      if (positions.put(item.value(), item.position()) != null) {
        problems.add("the log has " + item.value() + " twice");
      }
    }
    outcomes.forEach((value, reported) -> {
      long stored = positions.getOrDefault(value, ABSENT);
      if (stored != reported) {
        problems.add(
            "%s is at position %d, but its call reported %d".formatted(value, stored, reported));
      }
    });
    List<String> values = items.stream().map(KvLog.Item::value).toList();
    requirePrefix("the follower", List.copyOf(followed), values);
    requirePrefix("the consumer", copied, values);
  }

  private void requirePrefix(String reader, List<String> seen, List<String> values) {
    if (seen.size() > values.size() || !seen.equals(values.subList(0, seen.size()))) {
      problems.add("%s saw %s, but the log is %s".formatted(reader, seen, values));
    }
  }

  @Override
  public void close() {
    stopping = true;
    clients.forEach(KvClient::close);
  }
}
