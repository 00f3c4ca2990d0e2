package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Tests who waits for whom. Each letter of a string is a key. */
class TurnsTest {
  private final List<Runnable> timers = new ArrayList<>();
  private final Turns turns =
      new Turns((nanos, task) -> CompletableFuture.completedFuture(timers.add(task)));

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
    turn.request(footprint(read, written, ranges), Long.MAX_VALUE);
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
    oldest.request(footprint("a", "a"), Long.MAX_VALUE);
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
  void aTurnExpiresAndAnIdleClientHasNoTimer() {
    turns.new Turn().request(footprint("a", "a"), 0);
    Turns.Turn next = request("a", "a");
    timers.remove(0).run();
    assertThat(next.isHeld()).isTrue();
    next.release();
    timers.remove(0).run();
    assertThat(timers).isEmpty();
  }
}
