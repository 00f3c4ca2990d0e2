package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Watch;
import io.ratiskv.client.WatchListener;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests watches and mirrors across server failures and restarts. */
@Slow
class WatchesIT {
  private static final int INCREMENTS = 200;

  @RegisterExtension final KvCluster cluster = KvCluster.of(3).withEngines(Engines.MIXED);

  /** Records what a watch reports. */
  private static final class Heard implements WatchListener {
    final List<Integer> states = new CopyOnWriteArrayList<>();
    final List<String> values = new CopyOnWriteArrayList<>();

    @Override
    public void state(List<Entry> entries) {
      states.add(entries.size());
    }

    @Override
    public void changed(List<Change> changes) {
      changes.forEach(change -> values.add(change.valueAsString()));
    }
  }

  @Test
  void aWatchReportsEachChangeOnceAndInOrderAcrossLeaderFailures() throws IOException {
    Heard heard = new Heard();
    try (KvClient kv = cluster.client();
        Watch watch = kv.watch(KeyRange.prefix("counter"), heard)) {
      Eventually.until("the state of an empty range", () -> !heard.states.isEmpty());
      for (int deaths = 0; deaths < 2; deaths++) {
        increment(kv);
        String leader = cluster.leader();
        cluster.kill(leader);
        increment(kv);
        cluster.restart(leader);
      }
      Eventually.until("all changes have arrived", () -> heard.values.size() >= 4 * INCREMENTS);
      assertThat(heard.values)
          .isEqualTo(IntStream.rangeClosed(1, 4 * INCREMENTS).mapToObj(Integer::toString).toList());
      assertThat(heard.states).as("the state came only once").containsExactly(0);
      assertThat(watch.version()).isPositive();
    }
  }

  @Test
  void watchesMissNothingWhenEntriesExceedTheHistoryOnEitherEngine() {
    for (String leader : cluster.ids()) {
      Eventually.until(
          leader + " leads", () -> cluster.leader().equals(leader) || transferTo(leader));
      deleteMoreThanTheHistoryHolds(leader);
    }
  }

  private void deleteMoreThanTheHistoryHolds(String leader) {
    AtomicInteger deleted = new AtomicInteger();
    Heard idle = new Heard();
    WatchListener counter =
        new WatchListener() {
          @Override
          public void state(List<Entry> entries) {
            idle.states.add(entries.size());
          }

          @Override
          public void changed(List<Change> changes) {
            changes.stream()
                .filter(change -> change.deleted() && change.previous().value().length == 20_000)
                .forEach(change -> deleted.incrementAndGet());
          }
        };
    try (KvClient kv = cluster.client()) {
      for (int i = 0; i < 300; i++) {
        var _ = kv.async().put("sessions/" + i, new byte[20_000]);
      }
      kv.put("sessions/300", new byte[20_000]);
      cluster.snapshot(leader);
      Watch orders = kv.watch(KeyRange.prefix("orders/" + leader), idle);
      Watch sessions = kv.watchWithPrevious(KeyRange.prefix("sessions/"), counter);
      Eventually.until("both states", () -> orders.version() > 0 && sessions.version() > 0);

      kv.deleteRange(KeyRange.prefix("sessions/"));
      kv.put("orders/" + leader, "paid");

      Eventually.until("the deletions", () -> deleted.get() == 301);
      Eventually.until("the order", () -> idle.values.equals(List.of("paid")));
      assertThat(idle.states).as("no watch started again").containsExactlyInAnyOrder(0, 301);
    }
  }

  @Test
  void aNewWatchOfChangesSeesItsClientsNextWriteEvenIfThatExceedsTheHistory() {
    for (int round = 0; round < 3; round++) {
      try (KvClient kv = cluster.client()) {
        for (int i = 0; i < 6; i++) {
          kv.put(round + "/" + i, new byte[1 << 20]);
        }
        Heard heard = new Heard();
        kv.watchChanges(KeyRange.prefix(round + "/"), "", heard);
        kv.deleteRange(KeyRange.prefix(round + "/"));
        Eventually.until("the deletions", () -> heard.values.size() == 6);
      }
    }
  }

  private boolean transferTo(String next) {
    try {
      return cluster.transferLeadership(cluster.leader(), next, Eventually.TIMEOUT);
    } catch (IOException e) {
      return false;
    }
  }

  private static void increment(KvClient kv) {
    for (int i = 0; i < INCREMENTS; i++) {
      kv.increment("counter", 1);
    }
  }

  @Test
  void aMirrorAndAStoredPositionSurviveARestartOfAllServers() throws IOException {
    try (KvClient kv = cluster.client();
        Mirror mirror = kv.mirror(KeyRange.prefix("config/"))) {
      String position = kv.commit(new Transaction().put("start", "")).watchPosition();
      kv.put("config/color", "red");
      kv.put("config/size", "7");
      Eventually.until(
          "the first values", () -> mirror.get("config/size").valueAsString().equals("7"));
      cluster.awaitEqualDigests();
      for (String id : cluster.ids()) {
        cluster.snapshot(id);
      }
      cluster.restartAll();
      kv.put("config/color", "blue");
      kv.delete("config/size");
      Eventually.until(
          "the changes after the restart",
          () ->
              mirror.get("config/color").valueAsString().equals("blue")
                  && !mirror.get("config/size").found());
      assertThat(mirror.entries()).hasSize(1);

      Heard heard = new Heard();
      kv.watchChanges(KeyRange.prefix("config/color"), position, heard);
      Eventually.until("both colors", () -> heard.values.equals(List.of("red", "blue")));
    }
  }
}
