package io.ratiskv.client;

import static io.ratiskv.client.internal.engine.ReadOrder.AFTER_ABANDONED_WRITES;
import static io.ratiskv.client.internal.engine.ReadOrder.AFTER_ALL_WRITES;
import static io.ratiskv.client.internal.engine.ReadOrder.AFTER_CONTINUED_WRITES;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.internal.engine.ReadOrder;
import io.ratiskv.protocol.v1.OpenView;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.ScanRequest;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Tests which reads count as the possible retry of a conflict. */
class RecentConflictsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("a/k");
  private static final ScanRequest AROUND = Scan.of(KeyRange.prefix("a/")).request();
  private static final ScanRequest ELSEWHERE = Scan.of(KeyRange.prefix("b/")).request();
  private static final ScanRequest VIEW =
      ELSEWHERE.toBuilder().setOpenView(OpenView.getDefaultInstance()).build();

  private long now;
  private final RecentConflicts conflicts = new RecentConflicts(() -> now);

  @Test
  void aLostCompareAndSetDelaysEveryReadThatCanSeeItsKeyForOneSecond() {
    assertThat(waitingReads()).isEmpty();

    conflicts.addLoss(KEY);
    now += RecentConflicts.MEMORY_NANOS - 1;
    assertThat(waitingReads()).containsOnly("get", "asynchronous get", "scan", "view", "begin");

    now++;
    assertThat(waitingReads()).isEmpty();
  }

  @Test
  void aKeyThatWasExpectedToBeAbsentDelaysOnlyTheScansOfItsRangeForOneSecond() {
    conflicts.addFailed(If.absent().of(KEY));
    now += RecentConflicts.MEMORY_NANOS - 1;
    assertThat(waitingReads()).containsOnly("scan");

    now++;
    assertThat(waitingReads()).isEmpty();
  }

  @Test
  void afterAKeyWasTakenAReadViewFollowsItsOwnClientsWritesForOneSecond() {
    ReadOrder usual = ReadOrder.AFTER_CONTINUED_WRITES;
    conflicts.addFailed(If.absent().of(KEY));
    assertThat(conflicts.orderOf(VIEW, usual)).isEqualTo(ReadOrder.AFTER_OWN_WRITES);

    now += RecentConflicts.MEMORY_NANOS;

    assertThat(conflicts.orderOf(VIEW, usual)).isEqualTo(usual);
  }

  @Test
  void aConflictOfBeginRevivesNoEarlierKey() {
    conflicts.addLoss(KEY);
    now += RecentConflicts.MEMORY_NANOS;

    conflicts.addLoss();

    assertThat(waitingReads()).containsOnly("view", "begin");
  }

  @Test
  void aKeyThatTheLeaderReportsDelaysOnlyTheSameKindOfGet() {
    ReadResult contended = ReadResult.newBuilder().setContended(true).build();

    conflicts.addReported(List.of(KEY), List.of(contended), /* isBlocking= */ true);

    assertThat(waitingReads()).containsOnly("get");
  }

  @Test
  void theScansOfIndependentCallersAreNeverRetries() {
    conflicts.addLoss(KEY);

    assertThat(conflicts.orderOf(AROUND, AFTER_ABANDONED_WRITES)).isEqualTo(AFTER_ABANDONED_WRITES);
  }

  @Test
  void onlyAConditionOnWhatWasReadIsACompareAndSet() {
    assertThat(List.of(If.version(3), If.value(""), If.length(3)))
        .allMatch(each -> RecentConflicts.comparedKey(each.of(KEY)).equals(KEY));
    assertThat(List.of(If.absent(), If.exists(), If.length(0), If.atLeast(1), If.notLeased()))
        .allMatch(each -> RecentConflicts.comparedKey(each.of(KEY)).isEmpty());
  }

  private List<String> waitingReads() {
    Map<String, Boolean> waits =
        Map.of(
            "get", conflicts.includeAny(List.of(KEY), /* isBlocking= */ true),
            "asynchronous get", conflicts.includeAny(List.of(KEY), /* isBlocking= */ false),
            "scan", waits(AROUND),
            "scan of another range", waits(ELSEWHERE),
            "view", waits(VIEW),
            "begin", conflicts.orderOfBegin(AFTER_CONTINUED_WRITES) == AFTER_ALL_WRITES);
    return waits.keySet().stream().filter(waits::get).toList();
  }

  private boolean waits(ScanRequest scan) {
    return conflicts.orderOf(scan, AFTER_CONTINUED_WRITES) == AFTER_ALL_WRITES;
  }
}
