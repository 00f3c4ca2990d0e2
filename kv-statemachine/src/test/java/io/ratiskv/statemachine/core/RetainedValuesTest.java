package io.ratiskv.statemachine.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Value;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RetainedValuesTest {
  private static final String VALUE = "x".repeat(1000);
  private static final long SIZE = KvState.KEY_OVERHEAD_BYTES + 1 + VALUE.length();

  private final Store store = new Store(0);
  private final RetainedValues retained = store.retained();
  private long version;

  private void put(String key) {
    store.put(Bytes.utf8(key), Value.of(Bytes.utf8(VALUE), ++version));
  }

  private long open() {
    retained.opened(version);
    return version;
  }

  @Test
  void aHotKeyCountsOnceHoweverManyShortViewsHaveSeenIt() {
    put("a");
    long report = open();

    for (int i = 0; i < 100; i++) {
      long brief = open();
      put("a");
      retained.closed(brief);
    }

    assertThat(retained.bytesFrom(report)).isEqualTo(SIZE);
  }

  @Test
  void aWriteThatIsRolledBackRetainsNothing() {
    put("a");
    long view = open();

    store.begin();
    put("a");
    store.rollBack();

    assertThat(retained.bytesFrom(view)).isZero();
  }

  @Test
  void aValueStillCountsIfItIsDeletedAfterAnAppendOrANewExpiry() {
    put("a");
    put("b");
    long view = open();

    store.append(Bytes.utf8("a"), Bytes.utf8(VALUE), ++version);
    store.expire(Bytes.utf8("b"), null);
    store.delete(Bytes.utf8("a"), ++version);
    store.delete(Bytes.utf8("b"), ++version);

    assertThat(retained.bytesFrom(view)).isBetween(2 * SIZE, 2 * SIZE + SIZE / 2);
  }

  @Test
  void exactlyTheOldValuesThatSomeOpenViewSeesAreCounted() {
    record View(long version, Set<Long> sees) {}
    Random random = new Random(1);
    Map<String, Long> current = new HashMap<>();
    List<View> views = new ArrayList<>();
    for (int step = 0; step < 2000; step++) {
      int choice = random.nextInt(4);
      if (choice == 0 && views.size() < 8) {
        views.add(new View(open(), Set.copyOf(current.values())));
      } else if (choice == 1 && !views.isEmpty()) {
        retained.closed(views.remove(random.nextInt(views.size())).version());
      } else {
        String key = String.valueOf(random.nextInt(10));
        put(key);
        current.put(key, version);
      }

      Set<Long> old = new HashSet<>();
      for (int i = views.size() - 1; i >= 0; i--) {
        old.addAll(views.get(i).sees());
        old.removeAll(Set.copyOf(current.values()));
        assertThat(retained.bytesFrom(views.get(i).version())).isEqualTo(old.size() * SIZE);
      }
    }
  }
}
