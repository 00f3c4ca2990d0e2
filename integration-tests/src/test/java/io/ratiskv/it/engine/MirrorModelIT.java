package io.ratiskv.it.engine;

import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.MEMORY;
import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.ROCKSDB;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.Firewall;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Watch;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.network.TcpProxy;
import io.ratiskv.server.config.Member;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Compares every state that a direct and a relayed mirror show with a model, under random
 * transactions that mostly append. The servers take a snapshot every few transactions.
 */
@Slow
class MirrorModelIT {
  private static final KeyRange RANGE = KeyRange.prefix("k/");
  private static final Engine[] ENGINES = {ROCKSDB, MEMORY, ROCKSDB};
  private static final int[] LENGTHS = {0, 1, 1, 100, 100, 700, 5_000, 40_000};
  private static final int RELAY = 2;

  private record Shown(long version, Map<String, Integer> hashes) {}

  private final long seed = TestSeed.next();
  private final Random random = new Random(seed);
  private final Map<String, String> values = new HashMap<>();

  /** The hashes of the values after each version that has changed them. */
  private final NavigableMap<Long, Map<String, Integer>> model =
      new TreeMap<>(Map.of(0L, Map.of()));

  private final Queue<Shown> shown = new ConcurrentLinkedQueue<>();
  private final List<Mirror> mirrors = new ArrayList<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger(Watch.class);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private Servers servers;
  private TcpProxy proxy;
  private KvClient kv;
  private KvClient relayed;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    log.start();
    logger.addAppender(log);
    List<Member> members = Servers.members(3);
    servers = new Servers(directory, members);
    proxy = new TcpProxy(List.of(members.get(RELAY).client()));
    kv = servers.client().build();
    String endpoint = proxy.endpoint().toString();
    relayed =
        Firewall.around(KvClient.builder(), null, address -> !address.equals(endpoint))
            .endpoints(endpoint)
            .timeout(Eventually.TIMEOUT)
            .build();
    servers.bootstrap(ENGINES);
  }

  @AfterEach
  void stop() throws IOException {
    logger.detachAppender(log);
    relayed.close();
    kv.close();
    proxy.close();
    servers.close();
  }

  @Test
  void mirrorsFollowAppendsAcrossReconnectsLeaderChangesRestartsAndExpiry() throws IOException {
    for (KvClient client : List.of(kv, relayed)) {
      Mirror mirror = client.mirror(RANGE);
      mirror.onChange(() -> record(mirror));
      mirrors.add(mirror);
    }
    for (int leader = 0; leader < RELAY; leader++) {
      write();
      servers.elect(leader);
      write();
      expire();
      write();
      compare();

      // The relayed mirror misses these writes, and resumes from the leader's saved history.
      proxy.refuse(true);
      proxy.closeAfter(1);
      write();
      servers.stop(leader);
      servers.start(leader, ENGINES[leader]);
      servers.elect(leader);
      proxy.closeAfter(Long.MAX_VALUE);
      proxy.refuse(false);
      write();
      compare();
      appendToALongValue();
    }
    synchronized (log) {
      assertThat(log.list)
          .as("seed %d", seed)
          .noneMatch(line -> line.getFormattedMessage().contains("loads its state again"));
    }
  }

  private void write() {
    for (int i = 0; i < 20; i++) {
      Transaction transaction = new Transaction();
      for (int left = 1 + random.nextInt(4); left > 0; left--) {
        String key = "k/" + random.nextInt(5);
        String text = text(LENGTHS[random.nextInt(LENGTHS.length)]);
        int kind = random.nextInt(10);
        if (kind == 0 || values.getOrDefault(key, "").length() > 200_000) {
          transaction.delete(key);
          values.remove(key);
        } else if (kind == 1) {
          transaction.put(key, text);
          values.put(key, text);
        } else {
          transaction.append(key, text);
          values.merge(key, text, String::concat);
        }
      }
      reach(kv.commit(transaction).version());
    }
  }

  private void expire() {
    append("k/0", 2_000);
    long version =
        kv.commit(new Transaction().expire("k/0", Expiry.after(Duration.ofMillis(1)))).version();
    Eventually.until("the key has expired", () -> !kv.get("k/0").found());
    values.remove("k/0");
    reach(version + 1);
  }

  private void appendToALongValue() {
    append("k/long", 300_000);
    compare();
    long before = proxy.carried();
    for (int i = 0; i < 40; i++) {
      append("k/long", 100);
    }
    compare();
    // Whole values would take 12 MB. The limit allows for a new state after an unplanned election.
    assertThat(proxy.carried() - before).as("seed %d", seed).isBetween(4_000L, 4_000_000L);
  }

  private void append(String key, int length) {
    String text = text(length);
    values.merge(key, text, String::concat);
    reach(kv.append(key, text).version());
  }

  private String text(int length) {
    return new String(random.ints(length, 'a', 'z').toArray(), 0, length);
  }

  private void reach(long version) {
    Map<String, Integer> hashes = new HashMap<>();
    values.forEach((key, value) -> hashes.put(key, value.hashCode()));
    model.put(version, hashes);
  }

  private void record(Mirror mirror) {
    Map<String, Integer> hashes = new HashMap<>();
    mirror
        .entries()
        .forEach(each -> hashes.put(each.keyAsString(), each.valueAsString().hashCode()));
    shown.add(new Shown(mirror.version(), hashes));
  }

  private void compare() {
    for (Mirror mirror : mirrors) {
      mirror.awaitVersion(model.lastKey());
      record(mirror);
    }
    for (Shown next = shown.poll(); next != null; next = shown.poll()) {
      assertThat(next.hashes)
          .as("seed %d, version %d", seed, next.version)
          .isEqualTo(model.floorEntry(next.version).getValue());
    }
  }
}
