package io.ratiskv.statemachine.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Frozen;
import io.ratiskv.statemachine.core.map.FrozenValues;
import io.ratiskv.statemachine.core.map.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FrozenStoreTest {
  private static final int CONCURRENT_WRITES = 6_000;
  private static final int STEP = 20;

  private final Store store = new Store(0);

  @Test
  void aViewDoesNotShowLaterPuts() {
    put("a", "1");
    FrozenValues view = store.freeze();
    put("a", "2");
    put("a", "3");
    assertThat(contents(view)).containsExactly(Map.entry("a", "1"));
    assertThat(contents(store)).containsExactly(Map.entry("a", "3"));
  }

  @Test
  void aViewDoesNotShowLaterAppends() {
    append("a", "1");
    append("a", "2");
    FrozenValues view = store.freeze();
    append("a", "3");
    append("a", "4".repeat(1000));
    assertThat(contents(view)).containsExactly(Map.entry("a", "12"));
  }

  @Test
  void aViewDoesNotShowKeysAddedLater() {
    put("b", "1");
    FrozenValues view = store.freeze();
    put("a", "before it");
    append("c", "behind it");
    put("c", "again");
    assertThat(contents(view)).containsExactly(Map.entry("b", "1"));
    assertThat(store.keys()).isEqualTo(3);
  }

  @Test
  void aViewShowsTheVersionsAsOfWhenItWasTaken() {
    store.put(Bytes.utf8("a"), Value.of(Bytes.utf8("1"), 7));
    List<Long> versions = new ArrayList<>();
    FrozenValues view = store.freeze();
    store.put(Bytes.utf8("a"), Value.of(Bytes.utf8("1"), 8));
    Frozen.forEach(view, (key, value) -> versions.add(value.version()));
    assertThat(versions).containsExactly(7L);
  }

  @Test
  void aRejectedAppendChangesNeitherTheStoreNorAnOpenView() {
    store.put(Bytes.utf8("a"), Value.of(Bytes.wrap(new byte[1 << 20]), 1));
    FrozenValues view = store.freeze();
    append("a", "x");
    assertThat(contents(view).get("a")).hasSize(1 << 20);
  }

  @Test
  void writesDuringIterationAreNotVisibleInTheView() {
    for (int i = 10; i < 100; i++) {
      put("k" + i, "old");
    }
    Map<String, String> expected = contents(store);
    Map<String, String> seen = new TreeMap<>();
    FrozenValues view = store.freeze();
    Frozen.forEach(
        view,
        (key, value) -> {
          seen.put(text(key), value.toByteString().toStringUtf8());
          int at = Integer.parseInt(text(key).substring(1));
          put("k" + (109 - at), "new");
          append("k" + at, "er");
          append("k" + Math.min(99, at + 1), "est");
          put("k" + at + "a", "unseen");
        });
    assertThat(seen).isEqualTo(expected);
  }

  @Test
  void eachOfSeveralViewsShowsTheStateAsOfItsCreation() {
    List<FrozenValues> views = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      put("k" + i % 7, "" + i);
      views.add(store.freeze());
    }
    for (int i = 0; i < 50; i++) {
      assertThat(contents(views.get(i)))
          .hasSize(Math.min(7, i + 1))
          .containsEntry("k" + i % 7, "" + i);
    }
  }

  /**
   * A view and its expected contents.
   *
   * @param written gets a permit for each concurrent write
   * @param walked gets a permit from the reading thread once it has iterated over the view
   */
  private record Taken(
      FrozenValues view, Map<String, String> expected, Semaphore written, Semaphore walked) {}

  @Test
  void iteratingDuringConcurrentWritesSeesExactlyTheStateOfTheView() throws Exception {
    int views = 10;
    SynchronousQueue<Taken> taken = new SynchronousQueue<>();
    ExecutorService writing = Executors.newSingleThreadExecutor();
    try {
      Future<?> writer = writing.submit(() -> write(views, taken));
      for (int i = 0; i < views; i++) {
        Taken next = taken.poll(30, TimeUnit.SECONDS);
        if (next == null) {
          writer.get(1, TimeUnit.SECONDS);
          throw new AssertionError("the writer hands nothing over");
        }
        assertThat(walkDuringWrites(next.view(), next.written())).isEqualTo(next.expected());
        next.walked().release();
      }
      writer.get(30, TimeUnit.SECONDS);
    } finally {
      writing.shutdownNow();
    }
  }

  /** Writes continuously, both between taking views and while each view is being read. */
  private Void write(int views, SynchronousQueue<Taken> taken) throws InterruptedException {
    SplittableRandom random = new SplittableRandom(1);
    Map<String, String> model = new TreeMap<>();
    for (int i = 0; i < views; i++) {
      for (int j = 0; j < 1_000; j++) {
        writeOne(random, model);
      }
      Semaphore written = new Semaphore(0);
      Semaphore walked = new Semaphore(0);
      taken.put(new Taken(store.freeze(), new TreeMap<>(model), written, walked));
      for (int j = 0; j < CONCURRENT_WRITES; j++) {
        writeOne(random, model);
        written.release();
      }
      walked.acquire();
    }
    return null;
  }

  @Test
  void iteratingOverAViewShowsTheOldValueOfAKeyThatIsBeingWritten() throws Exception {
    // The race window is one write, a few nanoseconds, so keep trying for a second.
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
    AtomicReference<@Nullable FrozenValues> offered = new AtomicReference<>();
    ExecutorService writing = Executors.newSingleThreadExecutor();
    try {
      Future<Integer> writer = writing.submit(() -> writeAtTheWalker(deadline, offered));
      int walks = 0;
      while (!writer.isDone()) {
        FrozenValues view = offered.get();
        if (view != null) {
          int then = walks;
          Frozen.forEach(view, (key, value) -> assertThat(value.version()).isEqualTo(then));
          walks++;
          offered.set(null);
        }
        Thread.onSpinWait();
      }
      assertThat(writer.get()).isEqualTo(walks);
    } finally {
      writing.shutdownNow();
    }
  }

  /**
   * Overwrites all keys in rounds, while another thread iterates over the previous round's view.
   */
  private int writeAtTheWalker(long deadline, AtomicReference<@Nullable FrozenValues> offered) {
    Bytes value = Bytes.utf8("v");
    for (int i = 0; i < 20; i++) {
      store.replace(Bytes.utf8("k" + (10 + i)), Value.of(value, 0));
    }
    int round = 0;
    while (System.nanoTime() < deadline && !Thread.currentThread().isInterrupted()) {
      offered.set(store.freeze());
      round++;
      for (int i = 0; i < 20; i++) {
        store.replace(Bytes.utf8("k" + (10 + i)), Value.of(value, round));
      }
      while (offered.get() != null && !Thread.currentThread().isInterrupted()) {
        Thread.onSpinWait();
      }
    }
    return round;
  }

  private void writeOne(SplittableRandom random, Map<String, String> model) {
    String key = "k" + random.nextInt(3_000);
    String value = Integer.toString(random.nextInt(1_000));
    String old = model.getOrDefault(key, "");
    if (random.nextBoolean() && old.length() < 200) {
      append(key, value);
      model.put(key, old + value);
    } else {
      put(key, value);
      model.put(key, value);
    }
  }

  /** Iterates over a view, and waits at every tenth key until the writer has written again. */
  private static Map<String, String> walkDuringWrites(FrozenValues view, Semaphore written)
      throws InterruptedException {
    Map<String, String> seen = new TreeMap<>();
    Frozen.forEach(
        view,
        (key, value) -> {
          seen.put(text(key), value.toByteString().toStringUtf8());
          if (seen.size() % 10 == 0 && seen.size() / 10 * STEP <= CONCURRENT_WRITES) {
            written.acquire(STEP);
          }
        });
    return seen;
  }

  private void put(String key, String value) {
    store.put(Bytes.utf8(key), Value.of(Bytes.utf8(value), 1));
  }

  private void append(String key, String value) {
    store.append(Bytes.utf8(key), Bytes.utf8(value), 1);
  }

  private static Map<String, String> contents(Store store) {
    FrozenValues view = store.freeze();
    return contents(view);
  }

  private static Map<String, String> contents(FrozenValues view) {
    Map<String, String> contents = new TreeMap<>();
    Frozen.forEach(
        view, (key, value) -> contents.put(text(key), value.toByteString().toStringUtf8()));
    return contents;
  }

  private static String text(Bytes key) {
    return new String(key.array(), UTF_8);
  }
}
