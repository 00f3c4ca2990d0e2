package io.ratiskv.statemachine.core.watch;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Transactions.all;
import static io.ratiskv.statemachine.core.Transactions.deleteRange;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.ClientSession;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Leases;
import io.ratiskv.statemachine.core.Replica;
import io.ratiskv.statemachine.core.Seeds;
import io.ratiskv.statemachine.core.disk.DiskReplica;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.watch.ChangeHistory.Change;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares what watches receive with the differences between the states before and after each
 * operation. The watches start, pause and resume at random, and many entries are larger than the
 * change history.
 */
@Slow
class WatchModelTest {
  private static final long NO_LIMIT = Long.MAX_VALUE / 2;
  private static final int RUNS = 3;
  private static final int STEPS = 60;

  @ParameterizedTest(name = "on disk: {0}")
  @ValueSource(booleans = {false, true})
  void everyWatchReceivesExactlyTheChangesOfItsRange(boolean isOnDisk) {
    Seeds.each(RUNS, random -> new Run(random, isOnDisk).run());
  }

  private static KeyRange range(String from, String end) {
    return new KeyRange(Bytes.utf8(from), Bytes.utf8(end));
  }

  private static String describe(@Nullable Value value) {
    return value == null ? "none" : value.version() + ":" + value.toByteString().hashCode();
  }

  /** A change, as the model derives it. */
  private record Event(long version, Bytes key, String value, String previous) {}

  private static final class Run {
    private static final List<KeyRange> RANGES =
        List.of(range("a/", "a0"), range("b/", "b0"), range("a/5", "b/3"), KeyRange.ALL);

    private final RandomGenerator random;
    private final @Nullable DiskReplica disk;
    private final Replica replica;
    private final ClientSession client;
    private final WatchedRanges watched;
    private final List<Event> events = new ArrayList<>();
    private final List<Watcher> watchers = new ArrayList<>();
    private Map<Bytes, String> values = Map.of();
    private Map<Bytes, Long> versions = Map.of();
    private long millis;
    private long lease;

    Run(RandomGenerator random, boolean isOnDisk) throws IOException {
      this.random = random;
      this.disk = isOnDisk ? DiskReplica.empty() : null;
      this.replica =
          disk == null ? Replica.of(KvState.empty(0, FeatureLevel.NEWEST), 0) : disk.replica();
      this.client = new ClientSession(replica, ALICE);
      this.watched = replica.state().history().watched();
    }

    private final class Watcher {
      final KeyRange range = RANGES.get(random.nextInt(RANGES.size()));
      final boolean withPrevious = random.nextBoolean();
      final long start = replica.state().version();
      final List<Event> received = new ArrayList<>();
      WatchCursor cursor = open(start);

      WatchCursor open(long after) {
        return watched.open(range, withPrevious, after, NO_LIMIT, () -> {});
      }

      void read(int most) {
        assertThat(cursor.isResumed()).isTrue();
        assertThat(cursor.isLost()).isFalse();
        for (Change next; most-- > 0 && (next = cursor.peek()) != null; cursor.advance()) {
          received.add(
              new Event(
                  next.version(), next.key(), describe(next.value()), describe(next.previous())));
        }
      }

      /**
       * Closes the stream, which loses the last operation read, and resumes after some more
       * entries.
       */
      void suspend() {
        int before = received.size();
        read(1 + random.nextInt(10_000));
        boolean isInFlight = received.size() > before;
        long known =
            isInFlight ? received.get(received.size() - 1).version - 1 : replica.state().version();
        received.removeIf(event -> event.version > known);
        watched.close(cursor, 0, true);
        write();
        watched.dispatch(0, () -> NO_LIMIT);
        cursor = open(known);
      }

      void check() {
        read(Integer.MAX_VALUE);
        assertThat(received.stream().map(Event::version)).isSorted();
        received.sort(Comparator.comparingLong(Event::version).thenComparing(Event::key));
        assertThat(received)
            .isEqualTo(
                events.stream()
                    .filter(event -> event.version > start && range.contains(event.key))
                    .map(e -> withPrevious ? e : new Event(e.version, e.key, e.value, "none"))
                    .toList());
      }
    }

    void run() {
      watchers.add(new Watcher());
      for (int i = 0; i < STEPS; i++) {
        Watcher any = watchers.get(random.nextInt(watchers.size()));
        switch (random.nextInt(10)) {
          case 0 -> watchers.add(new Watcher());
          case 1, 2 -> {
            watched.dispatch(0, () -> NO_LIMIT);
            any.read(1 + random.nextInt(20_000));
          }
          case 3 -> {
            watched.dispatch(0, () -> NO_LIMIT);
            any.suspend();
          }
          case 4, 5 -> seal();
          default -> write();
        }
      }
      watched.dispatch(0, () -> NO_LIMIT);
      watchers.forEach(Watcher::check);
      watchers.forEach(watcher -> watched.close(watcher.cursor, 0, random.nextBoolean()));
      watched.expire(1);
      assertThat(watched.bytes()).isZero();
      assertThat(watched.isActive()).isFalse();
      if (disk != null) {
        assertThat(disk.database().openBases).isLessThanOrEqualTo(2);
      }
    }

    private void write() {
      String prefix = List.of("a/", "b/", "c/").get(random.nextInt(3));
      switch (random.nextInt(12)) {
        case 0 -> {
          IntStream.range(0, 9).forEach(i -> send(putAll(prefix + i + "/", 1_000, 1)));
          compare();
          send(deleteRange(prefix, prefix + "~"));
        }
        case 1 -> {
          fill(prefix, key -> Leases.expire(key, 10));
          replica.tick(millis += 10);
        }
        case 2 -> {
          send(Leases.open(++lease, 1_000_000));
          fill(prefix, key -> Leases.attach(key, lease));
          send(Leases.close(lease));
        }
        case 3, 4 -> send(deleteRange(prefix + random.nextInt(5), prefix + "~"));
        case 5, 6, 7 -> send(append(prefix + random.nextInt(9), "y".repeat(700)));
        default -> send(putAll(prefix, 1 + random.nextInt(9), 1 + random.nextInt(2_000)));
      }
      compare();
    }

    /** Writes values that together exceed the history, and perhaps moves them to disk. */
    private void fill(String prefix, Function<String, Operation> expiry) {
      for (int i = 0; i < 5; i++) {
        send(all(put(prefix + i, "z".repeat(900_000)), expiry.apply(prefix + i)));
      }
      compare();
      if (random.nextBoolean()) {
        seal();
      }
    }

    private void seal() {
      try {
        if (disk != null) {
          disk.seal();
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      watched.expire(0);
    }

    private Operation putAll(String prefix, int keys, int length) {
      return all(
          IntStream.range(0, keys)
              .mapToObj(i -> put(prefix + i, "x".repeat(length)))
              .toArray(Operation[]::new));
    }

    private void send(Operation operation) {
      assertThat(client.send(operation).getRefusalsList()).isEmpty();
    }

    /** Derives the events since the last call. Only the last operation may have deleted keys. */
    private void compare() {
      Map<Bytes, String> now = new HashMap<>();
      Map<Bytes, Long> written = new HashMap<>();
      try (KeyWalk walk = replica.state().walk(KeyRange.ALL, false)) {
        while (walk.next()) {
          now.put(walk.key(), describe(walk.value()));
          written.put(walk.key(), walk.value().version());
        }
      }
      TreeSet<Bytes> keys = new TreeSet<>(now.keySet());
      keys.addAll(values.keySet());
      List<Event> found = new ArrayList<>();
      for (Bytes key : keys) {
        if (!Objects.equals(written.get(key), versions.get(key))) {
          found.add(
              new Event(
                  written.getOrDefault(key, replica.state().version()),
                  key,
                  now.getOrDefault(key, "none"),
                  values.getOrDefault(key, "none")));
        }
      }
      found.sort(Comparator.comparingLong(Event::version));
      events.addAll(found);
      values = now;
      versions = written;
    }
  }
}
