package io.ratiskv.statemachine.core.map;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.statemachine.core.Seeds;
import io.ratiskv.statemachine.core.StoreTest;
import io.ratiskv.statemachine.core.snapshot.Sections;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class RadixWalkTest {
  private static final Bytes VALUE = Bytes.utf8("v");

  @Test
  void aTreeWalkReturnsTheKeysOfItsRangeInEitherOrder() {
    RadixTree tree = new RadixTree();
    for (String key : List.of("a", "ab", "abc", "b", "ba", "c")) {
      tree.put(Bytes.utf8(key), Value.of(VALUE, 1));
    }
    KeyRange range = new KeyRange(Bytes.utf8("ab"), Bytes.utf8("ba"));
    assertThat(keys(tree.walk(range, false))).containsExactly("ab", "abc", "b");
    assertThat(keys(tree.walk(range, true))).containsExactly("b", "abc", "ab");
    assertThat(keys(tree.walk(KeyRange.ALL, true)))
        .containsExactly("c", "ba", "b", "abc", "ab", "a");
  }

  @Test
  void aTreeWalkHasNoValueBeforeTheFirstKeyOrAfterTheLast() {
    RadixTree tree = new RadixTree();
    tree.put(Bytes.utf8("k"), Value.of(VALUE, 7));
    RadixWalk walk = tree.walk(KeyRange.ALL, false);
    assertThatThrownBy(walk::value).isInstanceOf(IllegalStateException.class);
    assertThat(walk.next()).isTrue();
    assertThat(walk.value().version()).isEqualTo(7);
    assertThat(walk.next()).isFalse();
    assertThat(walk.next()).as("once more").isFalse();
    assertThatThrownBy(walk::value).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void treeWalksOverRandomRangesAgreeWithASortedMapInBothOrders() {
    Seeds.each(
        300,
        random -> {
          RadixTree tree = new RadixTree();
          TreeMap<Bytes, Long> model = new TreeMap<>();
          int alphabet = 1 + random.nextInt(256);
          for (int i = random.nextInt(400); i > 0; i--) {
            Bytes key = RadixTreeTest.key(random, alphabet, 6);
            if (random.nextInt(4) == 0) {
              tree.remove(key);
              model.remove(key);
            } else {
              tree.put(key, Value.of(VALUE, i));
              model.put(key, (long) i);
            }
          }
          for (int i = 0; i < 50; i++) {
            KeyRange range = new KeyRange(bound(random, model), bound(random, model));
            NavigableMap<Bytes, Long> expected = range(model, range);
            assertThat(entries(tree.walk(range, false))).isEqualTo(entries(expected));
            assertThat(entries(new RadixWalk(tree.freeze(), range, true)))
                .isEqualTo(entries(expected.descendingMap()));
          }
        });
  }

  /** Returns a random range bound: an existing key, a key close to one, or an arbitrary key. */
  private static Bytes bound(RandomGenerator random, NavigableMap<Bytes, Long> model) {
    Bytes any = RadixTreeTest.key(random, 256, 6);
    Bytes near = model.ceilingKey(any);
    if (near == null || random.nextInt(4) == 0) {
      return any;
    }
    byte[] bytes = near.array();
    return switch (random.nextInt(3)) {
      case 0 -> Bytes.wrap(Bytes.slice(bytes, 0, random.nextInt(bytes.length + 1)));
      case 1 -> Bytes.wrap(Sections.concat(bytes, new byte[] {(byte) random.nextInt()}));
      default -> near;
    };
  }

  private static NavigableMap<Bytes, Long> range(NavigableMap<Bytes, Long> model, KeyRange range) {
    if (range.end().length() == 0) {
      return model.tailMap(range.from(), true);
    }
    return range.from().compareTo(range.end()) >= 0
        ? Collections.emptyNavigableMap()
        : model.subMap(range.from(), true, range.end(), false);
  }

  private static List<String> entries(NavigableMap<Bytes, Long> map) {
    List<String> entries = new ArrayList<>();
    map.forEach((key, version) -> entries.add(StoreTest.hex(key) + " " + version));
    return entries;
  }

  private static List<String> entries(RadixWalk walk) {
    List<String> entries = new ArrayList<>();
    while (walk.next()) {
      entries.add(StoreTest.hex(walk.key()) + " " + walk.value().version());
    }
    return entries;
  }

  private static List<String> keys(RadixWalk walk) {
    List<String> keys = new ArrayList<>();
    while (walk.next()) {
      keys.add(new String(walk.key().array(), UTF_8));
    }
    return keys;
  }
}
