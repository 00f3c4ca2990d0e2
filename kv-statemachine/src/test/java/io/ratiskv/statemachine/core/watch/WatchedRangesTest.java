package io.ratiskv.statemachine.core.watch;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Transactions.deleteRange;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.core.ClientSession;
import io.ratiskv.statemachine.core.Replica;
import io.ratiskv.statemachine.core.disk.DiskReplica;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the limits on what is kept for watches. {@link WatchModelTest} tests what they receive. */
class WatchedRangesTest {
  private static final long NO_LIMIT = Long.MAX_VALUE / 2;
  private static final String LARGE = "x".repeat(1 << 20);

  private final Replica replica = Replica.empty();
  private final ClientSession client = new ClientSession(replica, ALICE);
  private final WatchedRanges watched = replica.state().history().watched();

  private static KeyRange prefix(String prefix) {
    Bytes from = Bytes.utf8(prefix);
    return new KeyRange(from, from.prefixEnd(from.length()));
  }

  private WatchCursor open(String prefix, long maxWaitingBytes) {
    return watched.open(prefix(prefix), true, replica.state().version(), maxWaitingBytes, () -> {});
  }

  private WatchCursor open(String prefix) {
    return open(prefix, NO_LIMIT);
  }

  private static int drain(WatchCursor cursor) {
    int changes = 0;
    for (; cursor.peek() != null; cursor.advance()) {
      changes++;
    }
    return changes;
  }

  @Test
  void onlyTheWatchThatLagsTooFarLosesItsPositionAndSentChangesAreDiscarded() {
    WatchCursor slow = open("a");
    WatchCursor quick = open("a");
    for (int i = 0; i < 64; i++) {
      watched.dispatch(0, () -> NO_LIMIT);
      assertThat(slow.isLost()).isFalse();
      drain(quick);
      client.send(put("a", LARGE));
    }
    watched.dispatch(0, () -> NO_LIMIT);

    assertThat(slow.isLost()).isTrue();
    assertThat(drain(quick)).isEqualTo(1);
    assertThat(watched.bytes()).isLessThan(3 * WatchedRanges.RESENDABLE_BYTES);
  }

  @Test
  void atTheHeapLimitOnlyTheLargestBacklogIsDiscarded() {
    WatchCursor small = open("a");
    WatchCursor large = open("b");
    client.send(put("a", LARGE));
    IntStream.range(0, 5).forEach(i -> client.send(put("b" + i, LARGE)));

    watched.dispatch(0, () -> 4 << 20);

    assertThat(large.isLost()).isTrue();
    assertThat(drain(small)).isEqualTo(1);
    assertThat(watched.bytes()).isLessThan(2 << 20);
  }

  @Test
  void aChangeInSeveralRangesIsCountedOnce() {
    WatchCursor outer = open("a");
    WatchCursor inner = open("ab");
    client.send(put("abc", LARGE));

    watched.dispatch(0, () -> 3 << 19);

    assertThat(drain(outer) + drain(inner)).isEqualTo(2);
  }

  @Test
  void aChangeForWatchesWithAndWithoutPreviousValuesIsCountedOnce() {
    WatchCursor full = open("a");
    WatchCursor plain = watched.open(prefix("a"), false, 0, NO_LIMIT, () -> {});
    client.send(put("a", LARGE));

    watched.dispatch(0, () -> 3 << 19);

    assertThat(drain(full) + drain(plain)).isEqualTo(2);
    watched.expire(1);
    assertThat(watched.bytes()).isZero();
  }

  @Test
  void aWatchKeepsOldChangesForAsLongAsItGoesOnTakingThem() {
    WatchCursor cursor = open("a");
    client.send(put("a1", ""), put("a2", ""), put("a3", ""));
    watched.dispatch(0, () -> NO_LIMIT);

    cursor.advance();
    watched.expire(1);
    assertThat(cursor.isLost()).isFalse();
    watched.expire(2);

    assertThat(cursor.isLost()).isTrue();
  }

  @Test
  void aWatchLosesItsPositionOnlyIfItsOwnChangeHasWaitedTooLong() {
    WatchCursor idle = open("a");
    WatchCursor slow = open("b");
    client.send(put("b", "1"));
    watched.dispatch(100, () -> NO_LIMIT);

    watched.expire(100);
    assertThat(slow.isLost()).isFalse();
    watched.expire(101);

    assertThat(slow.isLost()).isTrue();
    assertThat(idle.isLost()).isFalse();
    assertThat(watched.bytes()).isZero();
  }

  @Test
  void undispatchedChangesAreBoundedExceptForOneBatch() {
    IntStream.range(0, 5).forEach(i -> client.send(put("a" + i, LARGE)));
    WatchCursor cursor = open("a", 1 << 20);
    client.send(deleteRange("a", "b"));
    client.send(put("a", "1"));
    watched.dispatch(0, () -> NO_LIMIT);
    assertThat(drain(cursor)).isEqualTo(6);

    IntStream.range(0, 3).forEach(i -> client.send(put("a" + i, LARGE)));

    assertThat(watched.dispatch(0, () -> NO_LIMIT)).isZero();
    assertThat(cursor.isLost()).isTrue();
  }

  @Test
  void aClosedWatchKeepsOnlyTheLatestChangesOfItsRange() {
    WatchCursor cursor = open("a");
    watched.dispatch(0, () -> NO_LIMIT);
    watched.close(cursor, 0, false);
    IntStream.range(0, 10).forEach(i -> client.send(put("a" + i, LARGE)));
    IntStream.range(0, 5).forEach(i -> client.send(put("b", LARGE)));
    watched.dispatch(0, () -> NO_LIMIT);

    WatchCursor reopened = watched.open(prefix("a"), true, 8, NO_LIMIT, () -> {});
    watched.dispatch(0, () -> NO_LIMIT);

    assertThat(drain(reopened)).isEqualTo(2);
    assertThat(watched.bytes()).isLessThan(WatchedRanges.RESENDABLE_BYTES + (1 << 20));
  }

  @Test
  void manySentChangesAreSoonDiscardedUnlessAWatchIsSuspended() {
    List<WatchCursor> cursors = IntStream.range(0, 18).mapToObj(i -> open(i + "/")).toList();
    IntStream.range(0, 18).forEach(i -> client.send(put(i + "/", LARGE)));
    watched.dispatch(0, () -> NO_LIMIT);
    cursors.forEach(WatchedRangesTest::drain);
    watched.close(cursors.get(0), 0, true);

    watched.expire(0);
    watched.expire(0);
    assertThat(watched.bytes()).isGreaterThan(WatchedRanges.RELAXED_BYTES);
    watched.expire(0);

    assertThat(watched.bytes()).isBetween(1L << 20, 2L << 20);
  }

  @Test
  void theNumberOfClosedWatchesThatKeepTheirPositionIsBounded() {
    WatchCursor first = open("a");
    watched.dispatch(0, () -> NO_LIMIT);
    watched.close(first, 0, true);
    for (int i = 0; i < WatchedRanges.MAX_CLOSED_CURSORS; i++) {
      assertThat(first.isLost()).isFalse();
      WatchCursor next = open("b" + i);
      watched.dispatch(0, () -> NO_LIMIT);
      watched.close(next, 0, false);
    }
    assertThat(first.isLost()).isTrue();
  }

  @Test
  void aReplacedBaseIsKeptOnlyWhileAWatchNeedsAValueInIt() throws IOException {
    DiskReplica disk = DiskReplica.empty();
    ClientSession writer = new ClientSession(disk.replica(), ALICE);
    WatchedRanges ranges = disk.replica().state().history().watched();
    writer.send(put("a", LARGE));
    disk.seal();
    WatchCursor cursor = ranges.open(prefix("a"), true, 1, NO_LIMIT, () -> {});
    writer.send(deleteRange("a", "b"));
    for (int i = 0; i < 5; i++) {
      disk.seal();
    }

    ranges.dispatch(0, () -> NO_LIMIT);
    ranges.expire(0);
    assertThat(disk.database().openBases).isEqualTo(3);
    assertThat(cursor.peek().previous().toByteArray()).hasSize(LARGE.length());

    drain(cursor);
    ranges.expire(1);
    assertThat(disk.database().openBases).isEqualTo(2);
  }

  @Test
  void onlyAWatchThatNeedsARevokedBaseLosesItsPositionAndCannotResume() throws IOException {
    DiskReplica disk = DiskReplica.empty();
    ClientSession writer = new ClientSession(disk.replica(), ALICE);
    WatchedRanges ranges = disk.replica().state().history().watched();
    writer.send(put("a", LARGE));
    disk.seal();
    WatchCursor slow = ranges.open(prefix("a"), true, 1, NO_LIMIT, () -> {});
    WatchCursor quick = ranges.open(prefix("a"), true, 1, NO_LIMIT, () -> {});
    WatchCursor plain = ranges.open(prefix("a"), false, 1, NO_LIMIT, () -> {});
    writer.send(deleteRange("a", "b"));
    ranges.dispatch(0, () -> NO_LIMIT);
    drain(quick);
    writer.send(put("a", "1"));
    disk.seal();
    disk.disk().releasePrevious();

    disk.disk().limitPinned(0);
    ranges.dispatch(0, () -> NO_LIMIT);

    assertThat(slow.isLost()).isTrue();
    assertThat(drain(quick)).isEqualTo(1);
    assertThat(drain(plain)).isEqualTo(2);
    WatchCursor reopened = ranges.open(prefix("a"), true, 1, NO_LIMIT, () -> {});
    ranges.dispatch(0, () -> NO_LIMIT);
    assertThat(reopened.isResumed()).isFalse();
  }
}
