package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.barrier;
import static io.ratiskv.statemachine.core.Entries.batch;
import static io.ratiskv.statemachine.core.Entries.entry;
import static io.ratiskv.statemachine.core.Entries.open;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Transactions.delete;
import static io.ratiskv.statemachine.core.Transactions.deleteRange;
import static io.ratiskv.statemachine.core.Transactions.get;
import static io.ratiskv.statemachine.core.Transactions.increment;
import static io.ratiskv.statemachine.core.Transactions.transaction;
import static io.ratiskv.statemachine.core.Transactions.versionIs;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.statemachine.core.map.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class DigestTest {
  private static final List<byte[]> HISTORY =
      List.of(
          entry(open(ALICE, "n")),
          entry(batch(ALICE, 1, 1, 1, put("k", "v"))),
          barrier(),
          entry(batch(ALICE, 1, 2, 1, append("k", "w"), append("l", "x"))),
          entry(batch(ALICE, 1, 1, 1, put("k", "v"))),
          "bytes that are no entry".getBytes(StandardCharsets.UTF_8),
          entry(batch(ALICE, 1, 9, 1, put("k", "v"))),
          entry(batch(ALICE, 1, 3, 1, increment("n", 7), increment("l", 1), deleteRange("m", ""))),
          entry(
              batch(
                  ALICE,
                  1,
                  4,
                  1,
                  transaction(
                      List.of(versionIs("k", 99)), List.of(delete("k")), List.of(get("k"))))));

  @Test
  void equalHistoriesHaveEqualDigestsAtEveryIndex() {
    Replica one = Replica.empty();
    Replica other = Replica.empty();
    for (byte[] entry : HISTORY) {
      one.apply(entry);
      other.apply(entry.clone());
      assertThat(one.state().digest()).isEqualTo(other.state().digest());
    }
    assertThat(one.state().digest().index()).isEqualTo(HISTORY.size());
  }

  @Test
  void everyEntryChangesTheDigestEvenAnEmptyOne() {
    Replica replica = Replica.empty();
    long before = replica.digest();
    for (byte[] entry : HISTORY) {
      replica.apply(entry);
      assertThat(replica.digest()).isNotEqualTo(before);
      before = replica.digest();
    }
  }

  @Test
  void theDigestDependsOnTheFirstEntryForever() {
    Replica one = Replica.empty();
    Replica other = Replica.empty();
    one.apply(entry(open(ALICE, "n")));
    other.apply(entry(open(ALICE, "m")));
    one.skipTo(50);
    other.skipTo(50);
    assertThat(one.digest()).isNotEqualTo(other.digest());
  }

  @Test
  void theDigestDependsOnTheIndicesOfTheEntries() {
    assertThat(digest(7, barrier())).isNotEqualTo(digest(8, barrier()));
  }

  @Test
  void oneBitOfAnEntryChangesTheDigest() {
    byte[] entry = entry(batch(ALICE, 5, 1, 1, put("k", "v")));
    long digest = digest(7, entry);
    for (int bit = 0; bit < 8 * entry.length; bit++) {
      byte[] other = entry.clone();
      other[bit / 8] ^= (byte) (1 << bit % 8);
      assertThat(digest(7, other)).as("bit " + bit).isNotEqualTo(digest);
    }
  }

  @Test
  void theDigestDependsOnEveryFieldOfTheReplies() {
    ByteString result = ByteString.copyFromUtf8("result");
    List<List<Reply>> replyLists =
        List.of(
            List.of(),
            List.of(new Reply.Opened(1)),
            List.of(new Reply.Opened(2)),
            List.of(new Reply.Opened(1), new Reply.Opened(2)),
            List.of(new Reply.Opened(2), new Reply.Opened(1)),
            List.of(new Reply.Closed(1)),
            List.of(new Reply.Closed(2)),
            List.of(new Reply.Applied(1, 1, false, result)),
            List.of(new Reply.Applied(2, 1, false, result)),
            List.of(new Reply.Applied(1, 2, false, result)),
            List.of(new Reply.Applied(1, 1, true, result)),
            List.of(new Reply.Applied(1, 1, false, ByteString.EMPTY)),
            List.of(new Reply.Applied(1, 1, false, ByteString.copyFromUtf8("resulT"))),
            List.of(new Reply.Refused(Code.STALE, 1, 2)),
            List.of(new Reply.Refused(Code.OUT_OF_ORDER, 1, 2)),
            List.of(new Reply.Refused(Code.STALE, 2, 2)),
            List.of(new Reply.Refused(Code.STALE, 1, 1)));
    assertThat(replyLists.stream().map(DigestTest::digestWith)).doesNotHaveDuplicates();
  }

  private static long digestWith(List<Reply> replies) {
    Digest digest = new Digest(new KvState.DigestAt(0, 0));
    digest.begin(1, barrier());
    replies.forEach(digest::reply);
    digest.end(1);
    return digest.latest().digest();
  }

  @Test
  void statesThatReplyDifferentlyHaveDifferentDigests() {
    // Both states start with the same digest, but with different sessions.
    SnapshotSummary start =
        new SnapshotSummary(
            0, Parameters.DEFAULT, 0, 5, new KvState.DigestAt(5, 99), 0, 0, 0, 0, 0);
    SessionTable sessions = new SessionTable(0);
    assertThat(sessions.open(1, ALICE, Bytes.utf8("n"))).isEqualTo(new Reply.Opened(1));
    KvState with = new KvState(start, 1, new Store(0), sessions);
    KvState without = new KvState(start, 1, new Store(0), new SessionTable(0));
    byte[] entry = entry(batch(ALICE, 1, 1, 1, put("k", "v")));
    with.apply(1, 6, entry, EntryListener.NONE);
    without.apply(1, 6, entry, EntryListener.NONE);
    assertThat(with.digest().digest()).isNotEqualTo(without.digest().digest());
  }

  @Test
  void theDigestOfAHistoryIsTheSameInEveryVersion() {
    Replica replica = applied(HISTORY);
    // If this value changes, servers of different versions will report divergence and halt during a
    // rolling upgrade.
    assertThat(String.format("%016x", replica.digest())).isEqualTo("b6ef55d22a5faa75");
  }

  @Test
  void aMatchingLeaderDigestIsAccepted() {
    Replica replica = applied(HISTORY);
    long digest = replica.digest();
    replica.apply(barrier(HISTORY.size(), digest));
    replica.skipTo(500);
    replica.apply(barrier(HISTORY.size(), digest));
    assertThat(replica.state().digest().index()).isEqualTo(501);
  }

  @Test
  void aDigestMismatchStopsTheReplicaBeforeTheEntryIsApplied() {
    Replica replica = applied(HISTORY);
    byte[] check = barrier(HISTORY.size(), replica.digest() + 1);
    byte[] write = entry(batch(ALICE, 1, 5, 1, put("k", "never")));
    byte[] both = new byte[check.length + write.length];
    System.arraycopy(write, 0, both, 0, write.length);
    System.arraycopy(check, 0, both, write.length, check.length);
    assertThatThrownBy(() -> replica.apply(both))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("entry " + HISTORY.size())
        .hasMessageContaining(String.format("%016x", replica.digest()))
        .hasMessageContaining(String.format("%016x", replica.digest() + 1));
    assertThat(replica.value("k")).isEqualTo("vw");
  }

  @Test
  void theDigestsOfRecentIndicesAreRemembered() {
    Replica replica = Replica.empty().skipTo(2_000);
    long newest = replica.index();
    for (long index = newest; index > newest - 900; index--) {
      byte[] check = barrier(index, replica.digest() + 1);
      KvState state = replica.state();
      assertThatThrownBy(() -> state.apply(1, newest + 1, check, EntryListener.NONE))
          .as("index " + index)
          .isInstanceOf(IllegalStateException.class);
    }
  }

  @Test
  void aLeaderDigestAtAnIndexThatIsNotRetainedIsIgnored() {
    Replica replica = Replica.empty().skipTo(2_000);
    replica.apply(barrier(1, 12345));
    replica.apply(barrier(2_000 - 1_024, 12345));
    replica.apply(barrier(2_004, 12345));
    replica.apply(barrier(Long.MAX_VALUE, 12345));
    replica.apply(barrier(-1, 12345));
    assertThat(replica.state().digest().index()).isEqualTo(2_005);
  }

  @Test
  void onlyTheDigestAtTheSnapshotsIndexIsRememberedAfterARestore() throws Exception {
    Replica origin = applied(HISTORY);
    Replica replica = Replica.restored(origin.snapshot());
    long index = replica.index();
    replica.apply(barrier(index - 1, 12345));
    assertThatThrownBy(() -> replica.apply(barrier(index, origin.digest() + 1)))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void theDigestContinuesUnchangedAfterARestore() throws Exception {
    for (int cut = 0; cut <= HISTORY.size(); cut++) {
      Replica replica = Replica.restored(applied(HISTORY.subList(0, cut)).snapshot());
      for (byte[] entry : HISTORY.subList(cut, HISTORY.size())) {
        replica.apply(entry);
      }
      assertThat(replica.state().digest())
          .as("cut at " + cut)
          .isEqualTo(applied(HISTORY).state().digest());
    }
  }

  private static Replica applied(List<byte[]> history) {
    Replica replica = Replica.empty();
    history.forEach(replica::apply);
    return replica;
  }

  private static long digest(long index, byte[] entry) {
    Digest digest = new Digest(new KvState.DigestAt(0, 0));
    digest.begin(index, entry);
    digest.end(index);
    return digest.latest().digest();
  }

  /** A replica with another digest halts. The expected value is that of release 0.14.0. */
  @Test
  void everyKindOfReplyHasTheSameDigestAsInEarlierReleases() {
    Digest digest = new Digest(new KvState.DigestAt(0, 0));
    digest.begin(1, new byte[] {1});
    digest.expired(2);
    digest.reply(new Reply.Opened(3));
    digest.reply(new Reply.Applied(4, 5, true, ByteString.copyFromUtf8("result")));
    digest.reply(new Reply.Closed(6));
    digest.reply(new Reply.Refused(Code.OUT_OF_ORDER, 7, 8));
    digest.reply(new Reply.Fenced(9, 10));
    digest.reply(new Reply.Expired(11, true));
    digest.reply(new Reply.Configured(new Parameters(12, List.of("n1", "n2"))));
    digest.end(1);

    assertThat(digest.latest().digest()).isEqualTo(0x0e91d34f7b800d5eL);
  }
}
