package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Tests who waits for whom. Each letter of a string is a key. */
class TurnsTest {
  static final long HOUR_NANOS = Duration.ofHours(1).toNanos();

  private final Turns turns = new Turns();

  private static Footprint footprint(String read, String written, KeyRange... ranges) {
    return new Footprint(keys(read), List.of(ranges), keys(written));
  }

  private static Set<ByteString> keys(String letters) {
    return letters
        .chars()
        .mapToObj(Character::toString)
        .map(ByteString::copyFromUtf8)
        .collect(Collectors.toSet());
  }

  private Turns.Turn request(String read, String written, KeyRange... ranges) {
    Turns.Turn turn = turns.new Turn();
    turn.request(footprint(read, written, ranges), HOUR_NANOS);
    return turn;
  }

  @Test
  void readersShareAKeyAndAWriterWaitsForAllOfThem() {
    List<Turns.Turn> readers = List.of(request("p", "a"), request("p", "a"), request("p", "b"));
    assertThat(readers).allMatch(Turns.Turn::isHeld);
    Turns.Turn writer = request("", "p");
    for (int i : List.of(2, 0, 1)) {
      assertThat(writer.isHeld()).isFalse();
      readers.get(i).release();
    }
    assertThat(writer.isHeld()).isTrue();
  }

  @Test
  void theOldestWaiterIsNextButDisplacesNoHolder() {
    Turns.Turn oldest = turns.new Turn();
    Turns.Turn holder = request("a", "a");
    Turns.Turn youngest = request("a", "a");
    oldest.request(footprint("a", "a"), HOUR_NANOS);
    List<Turns.Turn> order = List.of(holder, oldest, youngest);
    for (Turns.Turn turn : order) {
      assertThat(order).filteredOn(Turns.Turn::isHeld).containsExactly(turn);
      turn.release();
    }
  }

  @Test
  void aRangeExcludesOnlyTheWritersOfItsKeys() {
    Turns.Turn scanner = request("", "z", KeyRange.of("b", "d"), KeyRange.of("m", "mm"));
    assertThat(request("", "adn").isHeld()).isTrue();
    List<Turns.Turn> writers = List.of(request("", "c"), request("", "m"));
    assertThat(writers).noneMatch(Turns.Turn::isHeld);
    scanner.release();
    assertThat(writers).allMatch(Turns.Turn::isHeld);
    assertThat(request("", "z", KeyRange.of("e", "m")).isHeld()).isTrue();
    assertThat(request("", "z", KeyRange.from("n")).isHeld()).isFalse();
  }

  @Test
  void aWaiterThatGivesUpNoLongerDelaysOthers() throws Exception {
    request("a", "a");
    Turns.Turn impatient = request("ab", "a");
    Turns.Turn next = request("b", "b");
    assertThat(next.isHeld()).isFalse();
    impatient.await(1);
    assertThat(impatient.isHeld()).isFalse();
    assertThat(next.isHeld()).isTrue();
  }

  @Test
  void aBusyKeyDoesNotStallOtherKeysThroughItsWaiters() {
    request("a", "a");
    request("ab", "ab");
    assertThat(request("b", "b").isHeld()).isTrue();
    request("bc", "bc");
    assertThat(request("c", "c").isHeld()).isTrue();
  }

  @Test
  void aWriterOfSeveralKeysIsOvertakenOnlyForAWhile() {
    Turns.Turn holder = request("a", "a");
    Turns.Turn both = request("ab", "ab");
    for (int i = 0; i <= Turns.MAX_PASSES && !both.isHeld(); i++) {
      String free = i % 2 == 0 ? "b" : "a";
      Turns.Turn next = request(free, free);
      holder.release();
      holder = next;
    }
    assertThat(both.isHeld()).isTrue();
  }

  @Test
  void aWaiterEndsAnOverdueTurn() throws Exception {
    turns.new Turn().request(footprint("a", "a"), -HOUR_NANOS);
    Turns.Turn next = request("a", "a");
    next.await(HOUR_NANOS);
    assertThat(next.isHeld()).isTrue();
  }

  @Test
  void aCommitInFlightPassesItsTurnToAGetButNotToAScan() {
    Turns.Turn first = request("a", "a");
    Turns.Turn getter = request("a", "a");
    Turns.Turn scanner = request("", "z", KeyRange.prefix("a"));
    first.passOn();
    assertThat(getter.isHeld()).isTrue();
    getter.passOn();
    assertThat(scanner.isHeld()).isFalse();
    getter.release();
    assertThat(scanner.isHeld()).isTrue();
  }

  @Test
  void aWriterAndAScannerWaitForEachOtherExactlyIfTheRangeHasTheKey() {
    Random random = new Random(1);
    Supplier<String> word = () -> Integer.toString(random.nextInt(81), 3);
    for (int trial = 0; trial < 1_000; trial++) {
      List<KeyRange> ranges = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        List<String> bounds = Stream.generate(word).distinct().limit(2).sorted().toList();
        ranges.add(
            i == 0 ? KeyRange.of(bounds.get(0), bounds.get(1)) : KeyRange.prefix(word.get()));
      }
      ByteString key = ByteString.copyFromUtf8(word.get());
      List<Footprint> all = new ArrayList<>();
      ranges.forEach(range -> all.add(footprint("", "", range)));
      all.add(trial % 2 * 3, new Footprint(Set.of(), List.of(), Set.of(key)));
      Turns queues = new Turns();
      boolean waits = false;
      for (Footprint each : all) {
        Turns.Turn turn = queues.new Turn();
        turn.request(each, HOUR_NANOS);
        waits |= !turn.isHeld();
      }
      assertThat(waits).as("%s", all).isEqualTo(ranges.stream().anyMatch(r -> r.contains(key)));
    }
  }
}
