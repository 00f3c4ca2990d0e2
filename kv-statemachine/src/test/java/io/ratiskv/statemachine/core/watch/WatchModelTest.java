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
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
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
 * operation. The watches open, stall, reconnect and close at random, between snapshots, restarts
 * and crashes.
 */
@Slow
class WatchModelTest {
  private static final long NO_LIMIT = Long.MAX_VALUE / 2;

  /**
   * Closed watches have their own limit of 64 MiB. Up to this usage, it has room for one large
   * write to all their ranges.
   */
  private static final long ROOM_FOR_CLOSED_BYTES = 16 << 20;

  @ParameterizedTest(name = "on disk: {0}")
  @ValueSource(booleans = {false, true})
  void everyWatchReceivesExactlyTheChangesOfItsRange(boolean isOnDisk) {
    Seeds.each(3, random -> new Run(random, isOnDisk, NO_LIMIT).run(60));
  }

  @ParameterizedTest(name = "on disk: {0}")
  @ValueSource(booleans = {false, true})
  void atATinyMemoryLimitNoWatchRepeatsOrSkipsAChange(boolean isOnDisk) {
    Seeds.each(100, random -> new Run(random, isOnDisk, 2_000 + random.nextInt(30_000)).run(300));
  }

  private static KeyRange range(String from, String end) {
    return new KeyRange(Bytes.utf8(from), Bytes.utf8(end));
  }

  private static String describe(@Nullable Value value) {
    return value == null ? "none" : value.version() + ":" + value.toByteString().hashCode();
  }

  /** A change, as the model derives it. */
  private record Event(long version, Bytes key, String value, String previous) {}

  private record Appended(ChangeHistory.AppendedTo to, String tail) {}

  private static final class Run {
    private static final List<KeyRange> RANGES =
        List.of(range("a/", "a0"), range("b/", "b0"), range("a/5", "b/3"), KeyRange.ALL);

    private final RandomGenerator random;

    /** The heap for all watches. Without a limit, many entries are larger than the history. */
    private final long maxBytes;

    private @Nullable DiskReplica disk;
    private Replica replica;
    private ClientSession client;
    private WatchedRanges watched;
    private final List<Event> events = new ArrayList<>();
    private final List<Watcher> watchers = new ArrayList<>();
    private Map<Bytes, String> values = Map.of();
    private Map<Bytes, Long> versions = Map.of();

    /** The appends to existing keys, by version. */
    private final Map<Long, Appended> appends = new HashMap<>();

    private long millis;
    private long lease;

    /** How many more writes may be larger than the history. */
    private int largeWrites = Integer.MAX_VALUE;

    Run(RandomGenerator random, boolean isOnDisk, long maxBytes) throws IOException {
      this.maxBytes = maxBytes;
      this.random = random;
      this.disk = isOnDisk ? DiskReplica.empty() : null;
      this.replica =
          disk == null ? Replica.of(KvState.empty(0, FeatureLevel.NEWEST), 0) : disk.replica();
      this.client = new ClientSession(replica, ALICE);
      this.watched = replica.state().history().watched();
    }

    private final class Watcher {
      final KeyRange range;
      final boolean withPrevious = random.nextBoolean();

      /** The changes of an operation that has not arrived completely. */
      final List<Event> partial = new ArrayList<>();

      /** The version up to which the changes have been received and checked. */
      long known = Math.max(0, replica.state().version() - random.nextInt(3));

      WatchCursor cursor;

      Watcher(KeyRange range) {
        this.range = range;
      }

      /** Opens a stream. Returns false if it had to skip to the present, as a mirror does. */
      boolean open() {
        boolean isCovered = isCovered();
        partial.clear();
        cursor = watched.open(range, withPrevious, known, NO_LIMIT, () -> {});
        long opened = replica.state().version();
        if (random.nextInt(4) == 0) {
          write();
        }
        dispatch();
        assertThat(cursor.isResumed() || !isCovered).as("resumes from the history").isTrue();
        known = cursor.isResumed() ? known : opened;
        return cursor.isResumed();
      }

      boolean isCovered() {
        return replica.state().history().covers(known, range);
      }

      void read(int most) {
        dispatch();
        if (cursor.isLost()) {
          assertThat(maxBytes).as("only the limit costs a position").isNotEqualTo(NO_LIMIT);
          open();
          return;
        }
        for (Change next; most-- > 0 && (next = cursor.peek()) != null; ) {
          checkAppend(next);
          partial.add(
              new Event(
                  next.version(), next.key(), describe(next.value()), describe(next.previous())));
          cursor.advance();
          if (cursor.peek() == null || cursor.peek().version() != next.version()) {
            reach(next.version());
          }
        }
        if (cursor.peek() == null) {
          reach(watched.version());
        }
      }

      /** Checks that a mirror can build each appended value from the one before it. */
      void checkAppend(Change change) {
        Appended expected = appends.get(change.version());
        if (expected != null && !withPrevious) {
          assertThat(change.appendedTo()).isEqualTo(expected.to);
          assertThat(change.value().tailFrom(expected.to.length()).toStringUtf8())
              .isEqualTo(expected.tail);
        }
      }

      void reach(long version) {
        partial.sort(Comparator.comparing(Event::key));
        assertThat(partial)
            .isEqualTo(
                events.stream()
                    .filter(e -> e.version > known && e.version <= version && range.contains(e.key))
                    .map(e -> withPrevious ? e : new Event(e.version, e.key, e.value, "none"))
                    .toList());
        partial.clear();
        known = version;
      }

      /** Closes the stream, which loses what is in flight, and resumes after some more entries. */
      void reconnect() {
        if (cursor.peek() != null) {
          cursor.advance();
        }
        watched.close(cursor, 0, true);
        write();
        dispatch();
        assertThat(open() || maxBytes < NO_LIMIT).as("a suspended watch resumes").isTrue();
      }

      void close() {
        watched.close(cursor, 0, random.nextBoolean());
      }
    }

    private void dispatch() {
      watched.dispatch(0, () -> maxBytes);
      assertThat(watched.bytes()).isLessThanOrEqualTo(maxBytes);
    }

    private void addWatcher() {
      Watcher added = new Watcher(RANGES.get(random.nextInt(RANGES.size())));
      added.open();
      watchers.add(added);
    }

    /** Closes so many overlapping watches that their ranges are parked, and resumes them later. */
    private void closeAndResumeMany() {
      dispatch();
      boolean hasRoom = maxBytes == NO_LIMIT && watched.bytes() <= ROOM_FOR_CLOSED_BYTES;
      largeWrites = hasRoom ? 1 : largeWrites;
      List<Watcher> crowd =
          IntStream.range(0, 20)
              .mapToObj(i -> new Watcher(range("a/" + i, "b/" + random.nextInt(9))))
              .toList();
      for (Watcher each : crowd) {
        each.open();
        watched.linger(each.cursor, 0);
        watched.close(each.cursor, 0, false);
      }
      for (int i = 0; i < 3; i++) {
        write();
        dispatch();
        if (random.nextInt(3) == 0) {
          seal();
        }
      }
      for (Watcher each : crowd) {
        assertThat(each.open() || !hasRoom).as("a closed watch resumes").isTrue();
        each.read(maxBytes == NO_LIMIT ? 200 : 20);
        each.close();
      }
      largeWrites = Integer.MAX_VALUE;
    }

    /** Starts again from a new snapshot. A crash loses the history. */
    private void restart(boolean isPlanned) throws IOException {
      List<Watcher> covered = watchers.stream().filter(Watcher::isCovered).toList();
      ByteArrayOutputStream file = new ByteArrayOutputStream();
      HistoryFormat.write(replica.state().history(), 0, file);
      seal();
      disk = disk == null ? null : DiskReplica.imported(disk.export());
      replica = disk == null ? Replica.restored(replica.snapshot()) : disk.replica();
      ChangeHistory history = replica.state().history();
      if (isPlanned) {
        assertThat(HistoryFormat.read(new ByteArrayInputStream(file.toByteArray()), 0, history))
            .isTrue();
        assertThat(covered).allMatch(Watcher::isCovered);
      }
      client = new ClientSession(replica, ALICE + replica.index());
      watched = history.watched();
      watchers.forEach(Watcher::open);
    }

    void run(int steps) throws IOException {
      addWatcher();
      for (int i = 0; i < steps; i++) {
        Watcher any = watchers.get(random.nextInt(watchers.size()));
        switch (random.nextInt(12)) {
          case 0 -> addWatcher();
          case 1, 2, 3 -> any.read(1 + random.nextInt(maxBytes == NO_LIMIT ? 20_000 : 20));
          case 4 -> any.reconnect();
          case 5 -> {
            if (watchers.size() > 2) {
              any.close();
              watchers.remove(any);
            }
          }
          case 6 -> seal();
          case 7 -> {
            if (random.nextInt(4) == 0) {
              restart(random.nextInt(3) > 0);
            } else if (random.nextInt(4) == 0) {
              closeAndResumeMany();
            }
          }
          default -> write();
        }
      }
      watchers.forEach(watcher -> watcher.read(Integer.MAX_VALUE));
      watchers.forEach(Watcher::close);
      watched.expire(1);
      assertThat(watched.bytes()).isZero();
      assertThat(watched.isActive()).isFalse();
      if (disk != null) {
        assertThat(disk.database().openBases).isLessThanOrEqualTo(2);
      }
    }

    private void write() {
      String prefix = List.of("a/", "b/", "c/").get(random.nextInt(3));
      int kind = random.nextInt(maxBytes == NO_LIMIT && largeWrites > 0 ? 0 : 3, 12);
      largeWrites -= kind < 3 ? 1 : 0;
      switch (kind) {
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
        case 5, 6, 7 -> appendTo(prefix + random.nextInt(9));
        default -> send(putAll(prefix, 1 + random.nextInt(9), 1 + random.nextInt(2_000)));
      }
      compare();
    }

    private void appendTo(String key) {
      int length = 1 + random.nextInt(700);
      String tail = new String(random.ints(length, 'a', 'z').toArray(), 0, length);
      Value old;
      try (KeyWalk walk = replica.state().freeze().walk(range(key, key + "\0"), false)) {
        old = walk.next() ? walk.value() : null;
      }
      send(append(key, tail));
      if (old != null) {
        var to = new ChangeHistory.AppendedTo(old.version(), old.length());
        appends.put(replica.state().version(), new Appended(to, tail));
      }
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
      try (KeyWalk walk = replica.state().freeze().walk(KeyRange.ALL, false)) {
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
