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
    assertThat(watched.bytes()).isLessThan(3 * RangeHistory.IN_FLIGHT_BYTES);
  }

  @Test
  void watchesThatResumeFromFarBackInALargeHistoryTakeTurns() {
    ChangeHistory history = new ChangeHistory(0);
    history.setMaxBytes(64 << 20);
    for (int version = 1; version <= 100_000; version++) {
      history.add(Bytes.utf8(version == 1 ? "a" : "b"), null, null, version, false);
      history.publish(version);
    }
    WatchedRanges ranges = history.watched();
    WatchCursor first = ranges.open(prefix("a"), false, 0, NO_LIMIT, () -> {});
    IntStream.range(0, 25).forEach(i -> ranges.open(prefix("a"), false, 0, NO_LIMIT, () -> {}));

    assertThat(ranges.mayOpen(prefix("a"), 0)).isFalse();
    assertThat(ranges.mayOpen(prefix("a"), 95_000)).isTrue();
    assertThat(ranges.mayOpen(prefix("a"), WatchedRanges.NO_VERSION)).isTrue();
    ranges.dispatch(0, () -> NO_LIMIT);
    assertThat(ranges.mayOpen(prefix("a"), 0)).isTrue();
    assertThat(drain(first)).isEqualTo(1);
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
  void anOpenWatchKeepsItsChangesHoweverLongItWaitsAndWhateverOtherWatchesDo() {
    WatchCursor slow = open("a");
    client.send(put("a1", ""), put("a2", ""));
    for (int i = 0; i < 5_000; i++) {
      WatchCursor other = open(i % 10 == 0 ? "a" : "b" + i);
      watched.dispatch(i, () -> NO_LIMIT);
      watched.close(other, i, false);
    }
    watched.expire(NO_LIMIT);

    assertThat(drain(slow)).isEqualTo(2);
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
  void aClosedCursorThatDoesNotLingerKeepsNothing() {
    WatchCursor cursor = open("a");
    client.send(put("a", LARGE));
    watched.dispatch(0, () -> NO_LIMIT);

    watched.close(cursor, 0, false);
    client.send(put("a", LARGE));
    watched.dispatch(0, () -> NO_LIMIT);

    assertThat(watched.bytes()).isZero();
  }

  /** Opens a watch, and closes it at time 100. */
  private void linger(String prefix) {
    WatchCursor cursor = open(prefix);
    watched.dispatch(100, () -> NO_LIMIT);
    watched.linger(cursor, 100);
    watched.close(cursor, 100, false);
  }

  private void writeMebibytes(String prefix, int count, long limit) {
    for (int i = 0; i < count; i++) {
      client.send(put(prefix + replica.state().version(), LARGE));
      watched.dispatch(100, () -> limit);
    }
  }

  @Test
  void theRangesOfClosedWatchesLingerWithinAThirdOfTheLimitAndForALimitedTime() {
    linger("a");
    linger("b");
    writeMebibytes("a", 12, 48 << 20);
    watched.expire(100);
    assertThat(watched.bytes()).isGreaterThan(12 << 20);

    writeMebibytes("b", 12, 48 << 20);
    assertThat(watched.bytes()).isBetween(1L << 20, 16L << 20);

    watched.expire(101);
    assertThat(watched.bytes()).isZero();
    assertThat(watched.isActive()).isFalse();
  }

  @Test
  void aLingeringRangeGivesWayToALargerSuspendedOne() {
    suspend("a");
    linger("b");
    writeMebibytes("b", 2, 8 << 20);
    writeMebibytes("a", 6, 8 << 20);

    WatchCursor resumed = watched.open(prefix("a"), true, 0, NO_LIMIT, () -> {});
    watched.dispatch(100, () -> 8 << 20);

    assertThat(drain(resumed)).isEqualTo(7);
  }

  @Test
  void onlyTheMostRecentlyClosedRangesLinger() {
    IntStream.rangeClosed(0, 4096).forEach(i -> linger(i + "/"));

    writeMebibytes("0/", 1, NO_LIMIT);
    assertThat(watched.bytes()).isZero();
    writeMebibytes("4096/", 1, NO_LIMIT);
    assertThat(watched.bytes()).isPositive();
  }

  /** Opens and closes a watch of a range. */
  private void linger(String from, String end, long now) {
    WatchCursor cursor = resume(from, end, WatchedRanges.NO_VERSION);
    watched.linger(cursor, now);
    watched.close(cursor, now, false);
  }

  private WatchCursor resume(String from, String end, long after) {
    KeyRange range = new KeyRange(Bytes.utf8(from), Bytes.utf8(end));
    WatchCursor cursor = watched.open(range, true, after, NO_LIMIT, () -> {});
    watched.dispatch(100, () -> NO_LIMIT);
    return cursor;
  }

  /** Writes a key, and then so much elsewhere that only a lingering range still has the change. */
  private void writeAndEvict(String key) {
    client.send(put(key, "entry"));
    replica.state().history().setMaxBytes(1 << 20);
    writeMebibytes("other", 3, NO_LIMIT);
  }

  @Test
  void eachOfManyOverlappingClosedRangesKeepsItsChanges() {
    IntStream.range(100, 400).forEach(i -> linger("log/" + i, "log/" + (i + 300), i));
    long before = replica.state().version();
    client.send(put("log/150", "in 51 ranges"));
    client.send(put("log/z", "in none"));

    writeAndEvict("log/399");

    for (int i = 100; i < 400; i++) {
      assertThat(drain(resume("log/" + i, "log/" + (i + 300), before))).isEqualTo(i <= 150 ? 2 : 1);
    }
  }

  @Test
  void aChangeIsNotCopiedToManyClosedRangesBeforeABatchIsFull() {
    IntStream.range(100, 200).forEach(offset -> linger("log/" + offset, "log0", offset));
    long before = replica.state().version();
    client.send(put("log/200", "entry"));
    watched.dispatch(100, () -> NO_LIMIT);
    long bytes = watched.bytes();

    client.send(put("log/201", "entry"));
    watched.dispatch(100, () -> NO_LIMIT);
    assertThat(watched.bytes()).isEqualTo(bytes);

    writeMebibytes("log/3", 1, NO_LIMIT);
    assertThat(watched.bytes()).isGreaterThan(1 << 20);
    writeAndEvict("log/202");
    assertThat(drain(resume("log/150", "log0", before))).isEqualTo(4);
  }

  @Test
  void ofManyOverlappingClosedRangesOnlyTheBusyOnesGiveWayAtTheLimit() {
    IntStream.range(100, 200).forEach(i -> linger("log/" + i, "log/" + (i + 200), i));
    long before = replica.state().version();
    client.send(put("log/200", "in all ranges"));

    writeMebibytes("log/350", 40, 48 << 20);

    assertThat(watched.bytes()).isLessThan(16 << 20);
    assertThat(drain(resume("log/150", "log/350", before))).isEqualTo(1);
    assertThat(resume("log/151", "log/351", before).isResumed()).isFalse();
  }

  @Test
  void parkedRangesKeepWhatArrivedBeforeAnotherWatchFellBehind() {
    IntStream.range(100, 200).forEach(i -> linger("log/" + i, "log/" + (i + 200), i));
    long before = replica.state().version();
    client.send(put("log/200", "parks the ranges"));
    client.send(put("log/200", "x".repeat(900_000)));
    WatchCursor slow = open("other");
    writeMebibytes("other", 20, 48 << 20);

    writeMebibytes("log/z", 2, 48 << 20);

    assertThat(drain(slow)).isEqualTo(20);
    assertThat(IntStream.range(100, 200))
        .allMatch(i -> drain(resume("log/" + i, "log/" + (i + 200), before)) == 2);
  }

  @Test
  void aClosedRangeThatHasMissedABatchDoesNotResume() {
    IntStream.range(1000, 5000).forEach(offset -> linger("log/" + offset, "log0", offset));
    long before = replica.state().version();
    IntStream.range(0, 1100).forEach(i -> client.send(put("log/9" + i, "x".repeat(1000))));
    watched.dispatch(100, () -> NO_LIMIT);
    writeAndEvict("log/9");

    assertThat(watched.bytes()).isLessThan(64 << 20);
    assertThat(IntStream.range(1000, 5000).map(i -> drain(resume("log/" + i, "log0", before))))
        .containsOnly(0, 1101);
  }

  @Test
  void theRangeOfAnExpectedWatchMayUseTheWholeLimitUntilThatWatchIsClosed() {
    WatchCursor standIn = open("a");
    watched.dispatch(100, () -> NO_LIMIT);
    watched.expect(standIn, 100);
    writeMebibytes("a", 20, 48 << 20);
    assertThat(watched.bytes()).isGreaterThan(20 << 20);

    linger("a");
    writeMebibytes("a", 1, 48 << 20);

    assertThat(watched.bytes()).isLessThan(16 << 20);
  }

  /** Suspends a watch at time 100, with one large change in flight. */
  private void suspend(String prefix) {
    WatchCursor cursor = open(prefix);
    client.send(put(prefix, LARGE));
    watched.dispatch(0, () -> NO_LIMIT);
    drain(cursor);
    watched.expire(0);
    watched.close(cursor, 100, true);
  }

  @Test
  void theChangesOfASuspendedWatchAreKeptForALimitedTime() {
    suspend("a");
    watched.expire(100);
    assertThat(watched.bytes()).isGreaterThan(LARGE.length());

    watched.expire(101);

    assertThat(watched.bytes()).isZero();
    assertThat(watched.isActive()).isFalse();
  }

  @Test
  void theChangesOfASuspendedWatchGiveWayToAnOpenOne() {
    suspend("a");
    WatchCursor open = open("b");
    client.send(put("b1", LARGE));
    client.send(put("b2", LARGE));

    watched.dispatch(100, () -> 3 << 20);

    assertThat(drain(open)).isEqualTo(2);
  }

  @Test
  void sentChangesGiveWayToThoseOfASuspendedWatch() {
    suspend("a");
    client.send(put("a2", LARGE));
    WatchCursor quick = open("b");
    for (int i = 0; i < 8; i++) {
      client.send(put("b" + i, LARGE));
      watched.dispatch(100, () -> 4 << 20);
      drain(quick);
    }

    WatchCursor resumed = watched.open(prefix("a"), true, 0, NO_LIMIT, () -> {});
    watched.dispatch(100, () -> 4 << 20);

    assertThat(drain(resumed)).isEqualTo(2);
  }

  @Test
  void manySentChangesAreSoonDiscardedUnlessAWatchIsSuspended() {
    suspend("a");
    for (int i = 0; i < 17; i++) {
      WatchCursor cursor = open(i + "/");
      client.send(put(i + "/", LARGE));
      watched.dispatch(0, () -> NO_LIMIT);
      drain(cursor);
    }

    watched.dispatch(4_000_000_000L, () -> NO_LIMIT);
    watched.expire(0);

    assertThat(watched.bytes()).isBetween(1L << 20, 2L << 20);
  }

  @Test
  void theNumberOfSmallSuspendedRangesIsBounded() {
    for (int i = 0; i <= 4096; i++) {
      WatchCursor cursor = open(i + "/");
      watched.dispatch(0, () -> NO_LIMIT);
      watched.close(cursor, 0, true);
    }
    client.send(put("4096/", LARGE));
    suspend("a");

    assertThat(watched.bytes()).isBetween(1L << 20, 2L << 20);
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
