package io.ratiskv.statemachine.core.disk;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Transactions.delete;
import static io.ratiskv.statemachine.core.Transactions.deleteRange;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Selector;
import io.ratiskv.statemachine.core.ClientSession;
import io.ratiskv.statemachine.core.Entries;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Leases;
import io.ratiskv.statemachine.core.Model;
import io.ratiskv.statemachine.core.RandomOperations;
import io.ratiskv.statemachine.core.Replica;
import io.ratiskv.statemachine.core.Seeds;
import io.ratiskv.statemachine.core.Transactions;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeySelection;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.RadixTree;
import io.ratiskv.statemachine.core.map.Selections;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.map.Values;
import io.ratiskv.statemachine.core.watch.ChangeHistory;
import io.ratiskv.statemachine.core.watch.Histories;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Applies the same random entries to the memory engine and to a disk engine, which seals, restarts
 * and imports its own export at random points.
 */
class EngineModelTest {
  private static final int RUNS = 40;
  private static final int ENTRIES = 150;

  @Test
  void bothEnginesHaveEqualRepliesDigestsChangesScansAndSnapshots() {
    Seeds.each(RUNS, random -> new Run(random).run());
  }

  @Test
  void bothEnginesSelectTheSameKeyAndCountTheSameWork() {
    Seeds.each(RUNS, EngineModelTest::compareSelections);
  }

  private static void compareSelections(RandomGenerator random) {
    String letters = List.of("ab", "abc", "\0a\u00ff", "abcdefgh").get(random.nextInt(4));
    Values tree = new RadixTree();
    Values layers = new Layers(new MemoryDatabase().base());
    for (int version = 1; version < 200; version++) {
      Bytes key = Bytes.wrap(word(random, letters, 1 + random.nextInt(6)));
      Value value = Value.of(Bytes.EMPTY, version);
      for (Values each : List.of(tree, layers)) {
        var _ = version % 4 == 0 ? each.remove(key) : each.put(key, value);
      }
      Bytes prefix = Bytes.wrap(word(random, letters, 1 + random.nextInt(2)));
      Selector selector =
          Selector.newBuilder()
              .setOrderValue(random.nextInt(3))
              .setSkip(random.nextInt(3))
              .setPattern(ByteString.copyFrom(word(random, letters + "????", random.nextInt(4))))
              .setUnlessSuffix(ByteString.copyFrom(word(random, letters, random.nextInt(4))))
              .build();
      int limit = random.nextBoolean() ? 1_000 : random.nextInt(10);
      assertThat(describe(layers.select(prefix, selector, limit)))
          .isEqualTo(describe(tree.select(prefix, selector, limit)));
    }
  }

  private static List<Object> describe(KeySelection selection) {
    KeySelection.Match match = selection.found();
    return List.of(
        match == null ? "none" : match.key().toByteString(),
        selection.examined(),
        Selections.markNodes(selection),
        Selections.comparedBytes(selection));
  }

  private static byte[] word(RandomGenerator random, String letters, int length) {
    byte[] word = new byte[length];
    for (int i = 0; i < length; i++) {
      word[i] = (byte) letters.charAt(random.nextInt(letters.length()));
    }
    return word;
  }

  private static final class Run {
    private final RandomGenerator random;
    private final RandomOperations common;
    private final Replica memory = Replica.of(KvState.empty(0, FeatureLevel.NEWEST), 0);
    private final ClientSession client = new ClientSession(memory, ALICE);
    private DiskReplica disk;

    /** The entries since the last written seal, and the memory engine's snapshot at that seal. */
    private final List<byte[]> log = new ArrayList<>();

    private byte[] sealed;
    private long millis;
    private long maxData;

    Run(RandomGenerator random) throws IOException {
      this.random = random;
      this.common = new RandomOperations(random, new Model());
      this.sealed = memory.snapshot();
      this.disk = DiskReplica.imported(sealed);
    }

    void run() throws IOException {
      while (memory.index() < ENTRIES) {
        switch (random.nextInt(12)) {
          case 0, 1, 2 -> seal();
          case 3 -> restart();
          case 4 -> scan();
          default -> applySome();
        }
      }
      assertThat(disk.replica().snapshot()).isEqualTo(memory.snapshot());
      seal();
      assertThat(disk.database().openCursors).isZero();
      assertThat(disk.database().openBases).isEqualTo(2);
      // An import has exactly the rows that are needed, so seals have left no others.
      assertThat(disk.database().liveRows())
          .isEqualTo(DiskReplica.imported(sealed).database().liveRows());
    }

    private void seal() throws IOException {
      DiskState.Seal seal = disk.beginSeal();
      sealed = memory.snapshot();
      log.clear();
      applySome();
      seal.write();
      applySome();
      seal.finish();
      assertThat(disk.export()).isEqualTo(sealed);
    }

    private void restart() throws IOException {
      disk.database().openBases = 0;
      disk =
          random.nextBoolean()
              ? DiskReplica.opened(disk.database())
              : DiskReplica.imported(disk.export());
      log.forEach(disk.replica()::apply);
      assertThat(counts(disk.replica().state())).isEqualTo(counts(memory.state()));
    }

    /** Compares two views of a range while entries are applied and sealed. */
    private void scan() throws IOException {
      KeyRange range = new KeyRange(bound(), bound());
      boolean descending = random.nextBoolean();
      try (KeyWalk expected = memory.state().freeze().walk(range, descending);
          KeyWalk actual = disk.replica().state().freeze().walk(range, descending)) {
        while (expected.next()) {
          if (random.nextInt(20) == 0) {
            seal();
          }
          if (random.nextBoolean()) {
            actual.pause();
          }
          assertThat(actual.next()).isTrue();
          assertThat(actual.key()).isEqualTo(expected.key());
          assertThat(describe(actual.value())).isEqualTo(describe(expected.value()));
        }
        assertThat(actual.next()).isFalse();
      }
    }

    private Bytes bound() {
      return random.nextInt(3) == 0 ? Bytes.EMPTY : Bytes.utf8(key());
    }

    private void applySome() {
      for (int i = random.nextInt(3); i > 0; i--) {
        if (random.nextInt(4) == 0) {
          prefetchEverything();
        }
        millis += random.nextInt(10);
        if (random.nextInt(20) == 0) {
          maxData = random.nextInt(3) > 0 ? 0 : 1 + memory.state().dataBytes();
        }
        Command batch = client.batch(operations().toArray(new Operation[0]));
        apply(Entries.limited(maxData, Entries.at(millis, batch)));
      }
    }

    /** Reads the rows that later entries need, for an entry that is never committed. */
    private void prefetchEverything() {
      Operation[] writes = Stream.generate(() -> delete(key())).limit(40).toArray(Operation[]::new);
      byte[] entry = Entries.entry(Entries.batch(ALICE, 1, 1, 1, writes));
      disk.replica().state().prefetch(List.of(ByteString.copyFrom(entry)));
    }

    private void apply(byte[] entry) {
      KvState expected = memory.state();
      KvState actual = disk.replica().state();
      long from = expected.version();
      log.add(entry);
      assertThat(disk.replica().apply(entry)).isEqualTo(memory.apply(entry));
      assertThat(counts(actual)).isEqualTo(counts(expected));
      assertThat(changes(actual, from)).isEqualTo(changes(expected, from));
    }

    private List<Operation> operations() {
      if (random.nextInt(3) == 0) {
        return common.batch();
      }
      if (random.nextInt(10) == 0) {
        // Enough keys for their deletion to leave a gap.
        String prefix = key();
        return IntStream.range(0, 40).mapToObj(i -> put(prefix + i, "")).toList();
      }
      return Stream.generate(this::operation).limit(1 + random.nextInt(4)).toList();
    }

    private Operation operation() {
      return switch (random.nextInt(12)) {
        case 0 -> Leases.open(1 + random.nextInt(2), 1 + random.nextInt(200));
        case 1 -> Transactions.all(write(), write(), write());
        // Usually rolled back, because few values are numbers.
        case 2 -> Transactions.all(write(), write(), Transactions.increment(key(), 1));
        case 3 -> Transactions.all(select(), write(), select());
        case 4 ->
            Transactions.when(
                Transactions.unchanged(key(), key(), random.nextInt(4), random.nextInt(400)),
                write());
        default -> write();
      };
    }

    private Operation select() {
      return Operation.newBuilder()
          .setKind(Operation.Kind.SELECT)
          .setKey(ByteString.copyFromUtf8(key()))
          .setSelector(
              Selector.newBuilder()
                  .setOrderValue(random.nextInt(3))
                  .setUnlessSuffix(ByteString.copyFrom(word(random, "ab1", random.nextInt(2))))
                  .setMaxValueBytes(1_500))
          .build();
    }

    private Operation write() {
      return switch (random.nextInt(12)) {
        case 0 -> delete(key());
        case 1 -> deleteRange(key(), key());
        case 2, 3 -> Leases.expire(key(), random.nextInt(200));
        case 4 -> Leases.attach(key(), 1 + random.nextInt(2));
        case 5, 6, 7 -> put(key(), value());
        default -> append(key(), value());
      };
    }

    private String key() {
      return new String(word(random, "ab", 1 + random.nextInt(3)), UTF_8);
    }

    private String value() {
      int length = List.of(0, 1, 30, 256, 257, 600, 1_025, 2_000).get(random.nextInt(8));
      return new String(word(random, "xyz", length), UTF_8);
    }

    private static List<Object> counts(KvState state) {
      return List.of(
          state.digest(),
          state.keys(),
          state.dataBytes(),
          state.expiringKeys(),
          state.nextExpiryMillis());
    }

    private static List<Object> changes(KvState state, long from) {
      List<ChangeHistory.Change> changes = Histories.changesAfter(state.history(), from);
      List<Object> all = new ArrayList<>();
      for (ChangeHistory.Change each :
          changes == null ? List.<ChangeHistory.Change>of() : changes) {
        all.addAll(List.of(each.key(), describe(each.value()), describe(each.previous())));
      }
      return all;
    }

    private static List<Object> describe(@Nullable Value value) {
      return value == null
          ? List.of()
          : Arrays.asList(value.version(), value.expiry(), value.toByteString());
    }
  }
}
