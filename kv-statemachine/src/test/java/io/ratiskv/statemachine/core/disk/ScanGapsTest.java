package io.ratiskv.statemachine.core.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.FrozenValues;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.RadixNode;
import io.ratiskv.statemachine.core.map.RadixWalk;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.testing.TestSeed;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that scans pass recent deletions only once, and never skip a key of their view. */
class ScanGapsTest {
  private static final int KEYS = 3_000;

  /** The most rows that a scan of ten keys may read, if it crosses one known gap. */
  private static final int ROWS_PER_SCAN = 4 * ScanWalk.TOMBSTONES_PER_JUMP;

  private final MemoryDatabase database = new MemoryDatabase();
  private final Layers layers = new Layers(database.base());
  private final NavigableSet<Bytes> keys = new TreeSet<>();

  @BeforeEach
  void fill() {
    put(0, KEYS);
    finishSeal(layers.seal());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void severalQueuesDrainAtAConstantCostPerKey(boolean descending) {
    while (!keys.isEmpty()) {
      for (int first = 0; first < KEYS; first += 1_000) {
        KeyRange queue = new KeyRange(key(first), key(first + 1_000));
        List<Bytes> head = cheapScan(layers.freeze(), queue, descending);
        assertThat(head).hasSize(10);
        head.forEach(this::delete);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aViewKeepsItsGapsWhenTheyAreFilledAndSealed(boolean descending) {
    delete(1, KEYS - 1);
    FrozenValues finder = layers.freeze();
    scanAll(finder);
    FrozenValues heir = layers.freeze();
    put(0, KEYS);
    finishSeal(layers.seal());

    for (FrozenValues view : List.of(finder, heir)) {
      assertThat(cheapScan(view, KeyRange.ALL, descending))
          .containsExactlyInAnyOrder(key(0), key(KEYS - 1));
    }
  }

  @Test
  void keysThatAreWrittenDuringOrAfterAScanSplitItsGap() {
    delete(0, KEYS);
    FrozenValues old = layers.freeze();
    put(1_000, 1_001);
    assertThat(scanAll(old)).isEmpty();

    assertThat(cheapScan(layers.freeze(), KeyRange.ALL, false)).containsExactly(key(1_000));
    put(2_000, 2_001);
    assertThat(cheapScan(layers.freeze(), KeyRange.ALL, true))
        .containsExactly(key(2_000), key(1_000));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theGapOfAnOldViewDoesNotHideAKeyThatIsBeingSealed(boolean isFoundBeforeTheSeal) {
    delete(0, KEYS);
    FrozenValues old = layers.freeze();
    put(1_000, 1_001);
    if (isFoundBeforeTheSeal) {
      scanAll(old);
    }
    layers.seal();
    scanAll(old);

    assertThat(scanAll(layers.freeze())).containsExactly(key(1_000));
    assertThat(cheapScan(layers.freeze(), KeyRange.ALL, false)).containsExactly(key(1_000));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void jumpsDoNotMakeTheDatabasePassItsOwnTombstonesAgain(boolean descending) {
    delete(1, KEYS - 1);
    finishSeal(layers.seal());
    put(1, KEYS - 1);
    RadixNode sealed = layers.seal();
    for (int first = 0; first < KEYS; first += 100) {
      delete(first + 1, first + 99);
    }
    FrozenValues view = layers.freeze();
    finishSeal(sealed);
    scanAll(view);
    database.passedTombstones = 0;

    assertThat(scan(view, KeyRange.ALL, descending, KEYS))
        .containsExactlyInAnyOrderElementsOf(keys);
    assertThat(database.passedTombstones).isLessThan(KEYS);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, -10})
  void aRunOfPutsLeavesNoGapsWithoutTombstones(int step) {
    Bytes tombstones = key(step > 0 ? 0 : KEYS - 1);
    ScanGaps gaps =
        new ScanGaps((rows, descending) -> rows.contains(tombstones) ? tombstones : null);
    gaps.freeze(LayerView.NO_CHANGES).add(new KeyRange(key(0), key(KEYS)));
    assertThat(gaps.freeze(LayerView.NO_CHANGES).around(key(1_000))).isNotNull();

    for (int i = 0; i < 10; i++) {
      gaps.split(key(1_000 + i * step));
    }

    ScanGaps.View view = gaps.freeze(LayerView.NO_CHANGES);
    assertThat(view.around(tombstones)).isNotNull();
    for (int i = 0; i < 10; i++) {
      assertThat(view.around(key(1_000 + i * step + step / 2))).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, -1})
  void theNextPutsOfARunMissTheGapThatTheFirstHasSplit(int step) {
    delete(0, KEYS);
    scanAll(layers.freeze());
    var _ = layers.freeze();

    put(1_000, 1_001);

    ScanGaps.View gaps = ((ScanView) layers.freeze()).gaps();
    assertThat(gaps.around(Rows.data(key(1_000 + 2 * step)))).isNull();
    assertThat(gaps.around(Rows.data(key(1_000 + 100 * step)))).isNotNull();
  }

  @Test
  void viewsOfAnyAgeFindExactlyTheirKeysAmongRandomWritesAndSeals() {
    record Expected(FrozenValues view, NavigableSet<Bytes> keys) {}
    long seed = TestSeed.next();
    Random random = new Random(seed);
    List<Expected> views = new ArrayList<>();
    RadixNode sealed = null;
    for (int step = 0; step < 4_000; step++) {
      int from = random.nextInt(1_000);
      int end = from + 1 + random.nextInt(400);
      int action = random.nextInt(100);
      if (views.isEmpty() || action < 20) {
        views.add(0, new Expected(layers.freeze(), new TreeSet<>(keys.headSet(key(1_400)))));
        views.subList(Math.min(5, views.size()), views.size()).clear();
      } else if (action < 30) {
        delete(from, end);
      } else if (action < 45) {
        put(from, action < 35 ? end : from + 1);
      } else if (action < 48 && sealed == null) {
        sealed = layers.seal();
      } else if (action < 48) {
        finishSeal(sealed);
        sealed = null;
      } else {
        Expected any = views.get(random.nextInt(views.size()));
        boolean descending = random.nextBoolean();
        NavigableSet<Bytes> inRange = any.keys().subSet(key(from), true, key(end), false);
        assertThat(scan(any.view(), new KeyRange(key(from), key(end)), descending, KEYS))
            .as("-Dseed=%d, step %d", seed, step)
            .isEqualTo(List.copyOf(descending ? inRange.descendingSet() : inRange));
      }
    }
    assertThat(database.openCursors).isZero();
  }

  private List<Bytes> cheapScan(FrozenValues view, KeyRange range, boolean descending) {
    database.passedRows = 0;
    List<Bytes> found = scan(view, range, descending, 10);
    assertThat(database.passedRows).isLessThanOrEqualTo(ROWS_PER_SCAN);
    return found;
  }

  private static List<Bytes> scanAll(FrozenValues view) {
    return scan(view, KeyRange.ALL, false, KEYS);
  }

  private static List<Bytes> scan(
      FrozenValues view, KeyRange range, boolean descending, int limit) {
    List<Bytes> found = new ArrayList<>();
    try (KeyWalk walk = view.walk(range, descending)) {
      while (found.size() < limit) {
        // Every second step takes turns, as a server's scan does.
        if (found.size() % 2 == 0 && walk.skipDeleted(12) == 12) {
          walk.pause();
        } else if (walk.next()) {
          found.add(walk.key());
        } else {
          break;
        }
      }
    }
    return found;
  }

  private void put(int from, int end) {
    for (int i = from; i < end; i++) {
      layers.put(key(i), Value.of(Bytes.EMPTY, 1));
      keys.add(key(i));
    }
  }

  private void delete(int from, int end) {
    List.copyOf(keys.subSet(key(from), key(end))).forEach(this::delete);
  }

  private void delete(Bytes key) {
    layers.remove(key);
    keys.remove(key);
  }

  private void finishSeal(RadixNode sealed) {
    database.write(batch -> {
      for (RadixWalk all = new RadixWalk(sealed, KeyRange.ALL, false); all.next(); ) {
        ((RowChange) all.value()).addTo(batch, all.key());
      }
    });
    layers.finishSeal(database.base());
  }

  private static Bytes key(int number) {
    return Bytes.utf8("k" + (10_000 + number));
  }
}
