package io.ratiskv.service.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.service.client.FakeClient;
import io.ratiskv.service.security.ClientLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reads that are served after a leadership check, without a log entry. */
class CommitterReadsTest {
  private final FakeRaft raft = new FakeRaft();
  private final FakeClient client = new FakeClient();
  private final AtomicLong clock = new AtomicLong();
  private final Committer committer = raft.committer(ServiceLimits.DEFAULT, clock::get);

  @BeforeEach
  void start() {
    raft.holdLeadershipChecks();
    committer.start(raft);
  }

  @AfterEach
  void close() throws InterruptedException {
    committer.close(Duration.ofMillis(1));
  }

  @Test
  void readsWithoutConcurrentWritesNeedNoLogEntry() throws Exception {
    offer(client.read(1, "k"));

    raft.nextLeadershipCheck().accept(0);

    assertThat(reads()).containsExactly(1L);
    assertThat(raft.nothingSubmitted()).isTrue();
  }

  @Test
  void aReadIsNotServedByALeadershipCheckThatStartedBeforeIt() throws Exception {
    offer(client.read(1, "k"));
    LongConsumer before = raft.nextLeadershipCheck();
    offer(client.read(2, "k"));
    offer(client.read(3, "k"));
    assertThat(raft.noLeadershipCheckBegan()).as("one at a time").isTrue();

    before.accept(0);
    assertThat(reads()).containsExactly(1L);
    raft.nextLeadershipCheck().accept(0);

    assertThat(reads()).containsExactly(1L, 2L, 3L);
  }

  @Test
  void readsGoThroughTheLogIfTheLeadershipCheckFails() throws Exception {
    offer(client.read(1, "k"));
    raft.nextLeadershipCheck().accept(LeadershipCheck.FAILED);
    FakeRaft.Submitted barrier = raft.next();
    assertThat(reads()).isEmpty();

    raft.apply(barrier);
    assertThat(reads()).containsExactly(1L);

    // The next read gets both. Once a check has succeeded, reads need no entry again.
    offer(client.read(2, "k"));
    FakeRaft.Submitted needless = raft.next();
    raft.nextLeadershipCheck().accept(raft.index());
    assertThat(reads()).containsExactly(1L, 2L);
    raft.apply(needless);
    offer(client.read(3, "k"));
    raft.nextLeadershipCheck().accept(raft.index());
    assertThat(reads()).containsExactly(1L, 2L, 3L);
    assertThat(raft.nothingSubmitted()).isTrue();
  }

  /** A write acknowledged before the read may be committed but not yet applied here. */
  @Test
  void aReadWaitsUntilTheCommitIndexIsAppliedButNeedsNoEntry() throws Exception {
    offer(new FakeClient().open(1));
    FakeRaft.Submitted committed = raft.next();
    offer(client.read(get(1).setMayOvertake(true).build()));
    raft.nextLeadershipCheck().accept(raft.index() + 1);
    assertThat(reads()).isEmpty();

    raft.apply(committed);

    assertThat(reads()).containsExactly(1L);
    assertThat(raft.nothingSubmitted()).isTrue();
  }

  @Test
  void aReadDoesNotWaitForTheWritesOfOtherClients() throws Exception {
    offer(new FakeClient().open(1));
    raft.next();
    offer(new FakeClient().open(2));

    offer(client.read(get(1).setMayOvertake(true).build()));
    raft.nextLeadershipCheck().accept(0);

    assertThat(reads()).containsExactly(1L);
  }

  /** Otherwise a compare-and-set loop would keep reading a value that is about to be replaced. */
  @Test
  void aReadThatMayNotOvertakeSeesThePendingWriteOfAnotherClient() throws Exception {
    offer(new FakeClient().put(openSession(), 1, "k", "v"));
    FakeRaft.Submitted written = raft.next();
    offer(client.read(1, "k"));
    raft.nextLeadershipCheck().accept(raft.index());

    raft.apply(written);

    assertThat(values()).containsExactly("v");
  }

  /** A hand-written client may name its session, but not its last batch. */
  @Test
  void aReadWaitsForTheWritesThatItsClientSentBefore() throws Exception {
    long session = openSession();
    offer(client.put(session, 1, "k", "v"));
    FakeRaft.Submitted written = raft.next();
    offer(client.read(get(1).setSession(session).build()));
    raft.nextLeadershipCheck().accept(raft.index());
    assertThat(values()).isEmpty();

    raft.apply(written);

    assertThat(values()).containsExactly("v");
  }

  @Test
  void aReadThatMayOvertakeWaitsOnlyForTheBatchThatItNames() throws Exception {
    long session = openSession();
    offer(client.put(session, 1, "k", "named"));
    FakeRaft.Submitted named = raft.next();
    offer(client.put(session, 2, "k", "concurrent"));
    offer(client.read(get(1).setSession(session).setAfterSequence(1).setMayOvertake(true).build()));
    raft.nextLeadershipCheck().accept(raft.index());

    raft.apply(named);

    assertThat(values()).containsExactly("named");
  }

  @Test
  void noReadOvertakesABatchOfASessionThatItsClientHasGivenUp() throws Exception {
    offer(client.put(openSession(), 1, "k", "v"));
    FakeRaft.Submitted written = raft.next();
    offer(client.read(get(1).setMayOvertake(true).build()));
    raft.nextLeadershipCheck().accept(raft.index());

    raft.apply(written);

    assertThat(values()).containsExactly("v");
  }

  @Test
  void aReadIsRejectedWithTheWriteThatItFollowsEvenIfItsCheckSucceedsLater() throws Exception {
    offer(client.put(openSession(), 1, "k", "v"));
    FakeRaft.Submitted unknown = raft.next();
    offer(client.read(1, "k"));
    LongConsumer late = raft.nextLeadershipCheck();

    raft.giveUp(unknown);
    late.accept(raft.index());

    assertThat(reads()).isEmpty();
    assertThat(client.sent().get(2).getRefusal().getRead()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aReadNeitherSeesNorWaitsForALaterWrite(boolean isCheckFaster) throws Exception {
    long session = openSession();
    offer(client.read(1, "k"));
    LongConsumer check = raft.nextLeadershipCheck();
    offer(client.put(session, 1, "k", "v"));
    FakeRaft.Submitted entry = raft.next();

    if (!isCheckFaster) {
      raft.apply(entry);
    }
    check.accept(raft.index());

    assertThat(values()).containsExactly("");
  }

  @Test
  void aLeadershipCheckThatNeverCompletesTimesOut() throws Exception {
    offer(client.read(1, "k"));
    LongConsumer lost = raft.nextLeadershipCheck();

    clock.addAndGet(Duration.ofMillis(100).toNanos());
    raft.apply(raft.next());
    assertThat(reads()).containsExactly(1L);
    lost.accept(0);
    assertThat(reads()).containsExactly(1L);

    // The next read does not wait for another timeout.
    offer(client.read(2, "k"));
    raft.apply(raft.next());
    assertThat(reads()).containsExactly(1L, 2L);
  }

  /** Another leader may have committed writes since the earlier check started. */
  @Test
  void aLateLeadershipCheckServesNoReadOfALaterCheck() throws Exception {
    offer(client.read(1, "k"));
    LongConsumer late = raft.nextLeadershipCheck();
    clock.addAndGet(Duration.ofMillis(100).toNanos());
    raft.apply(raft.next());
    offer(client.read(2, "k"));
    LongConsumer next = raft.nextLeadershipCheck();

    late.accept(raft.index());
    assertThat(reads()).containsExactly(1L);
    next.accept(raft.index());

    assertThat(reads()).containsExactly(1L, 2L);
  }

  @Test
  void aReadWhoseClientFailsDoesNotAffectTheOthers() throws Exception {
    FakeClient other = new FakeClient();
    offer(client.read(1, "k"));
    LongConsumer first = raft.nextLeadershipCheck();
    other.startFailing();
    offer(other.read(1, "k"));
    offer(client.read(2, "k"));
    first.accept(0);

    raft.nextLeadershipCheck().accept(0);

    assertThat(reads()).containsExactly(1L, 2L);
    assertThat(other.failure()).hasMessageContaining("internal error while handling a request");
    assertThat(committer.load().requests()).isZero();
  }

  @Test
  void manyReadsNeedSeveralLeadershipChecks() throws Exception {
    int several = 2 * ReadChecks.MAX_READS + 1;
    offer(client.read(1, "k"));
    LongConsumer first = raft.nextLeadershipCheck();
    for (int id = 2; id <= several + 1; id++) {
      offer(client.read(id, "k"));
    }
    first.accept(0);

    List<Integer> served = new ArrayList<>();
    while (reads().size() <= several) {
      raft.nextLeadershipCheck().accept(0);
      served.add(reads().size() - 1);
    }
    assertThat(served).containsExactly(ReadChecks.MAX_READS, 2 * ReadChecks.MAX_READS, several);
  }

  @Test
  void readsGoThroughTheLogIfTheLeadershipCheckCannotStart() throws Exception {
    Committer failing =
        new Committer(
            ServiceLimits.DEFAULT,
            FleetLimits.of(ClientLimits.DEFAULT),
            raft,
            raft.clock(),
            done -> {
              throw new IllegalStateException("no address");
            },
            new PrometheusRegistry(),
            System::nanoTime);
    failing.start(raft);
    try {
      for (long id = 1; id <= 2; id++) {
        assertThat(failing.offer(client.read(id, "k"))).isNull();
        raft.apply(raft.next());
      }
    } finally {
      failing.close(Duration.ofMillis(1));
    }
    assertThat(reads()).containsExactly(1L, 2L);
  }

  @Test
  void readsInALeadershipCheckAreRejectedWhenTheCommitterIsClosed() throws Exception {
    offer(client.read(1, "k"));
    LongConsumer late = raft.nextLeadershipCheck();

    committer.close(Duration.ofMillis(1));
    late.accept(0);

    assertThat(client.sent()).hasSize(1);
    assertThat(client.sent().get(0).hasRefusal()).isTrue();
  }

  @Test
  void aReadThatDependsOnAMissingBatchIsRejected() throws Exception {
    offer(client.open(1));
    raft.apply(raft.next());
    long session = client.sent().get(0).getOpened().getSession();

    offer(
        client.read(
            Read.newBuilder()
                .setId(5)
                .addKeys(ByteString.copyFromUtf8("k"))
                .setSession(session)
                .setAfterSequence(1)
                .build()));
    raft.nextLeadershipCheck().accept(0);

    Refusal refusal = client.sent().get(1).getRefusal();
    assertThat(refusal.getCode()).isEqualTo(Code.OUT_OF_ORDER);
    assertThat(refusal.getRead()).isEqualTo(5);
  }

  private void offer(Request request) {
    assertThat(committer.offer(request)).isNull();
  }

  private List<Long> reads() {
    return client.sent().stream()
        .filter(ServerMessage::hasRead)
        .map(response -> response.getRead().getId())
        .toList();
  }

  private long openSession() throws InterruptedException {
    offer(client.open(1));
    raft.apply(raft.next());
    return client.sent().get(0).getOpened().getSession();
  }

  private static Read.Builder get(long id) {
    return Read.newBuilder().setId(id).addKeys(ByteString.copyFromUtf8("k"));
  }

  private List<String> values() {
    return client.sent().stream()
        .filter(ServerMessage::hasRead)
        .map(response -> response.getRead().getResults(0).getValue().toStringUtf8())
        .toList();
  }
}
