package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvFuture;
import io.ratiskv.client.PutResult;
import io.ratiskv.client.RequestId;
import io.ratiskv.client.Resolution;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.BatchReply;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the deduplication of resent batches. Each copy becomes a new log entry with a new Ratis
 * call id, so only the session table can recognize it.
 */
class DuplicatesIT {
  @RegisterExtension static final KvCluster cluster = KvCluster.of(3);

  private final String key;

  DuplicatesIT(TestInfo test) {
    key = test.getDisplayName();
  }

  @Test
  void aBatchResentAfterItsReplyIsNotAppliedTwice() {
    try (RawSession session = new RawSession(cluster)) {
      BatchReply first = session.applied(1, 1, Messages.append(key, "a"));
      long duplicates = cluster.state(cluster.leader()).duplicates();

      // Resending the same bytes returns the stored reply and executes nothing.
      BatchReply second = session.applied(1, 1, Messages.append(key, "a"));
      assertThat(second.getDuplicate()).isTrue();
      assertThat(second.getResult()).isEqualTo(first.getResult());
      assertThat(session.read(key)).isEqualTo("a");
      assertThat(cluster.state(cluster.leader()).duplicates()).isGreaterThan(duplicates);
    }
  }

  @Test
  void aBatchResentToANewLeaderIsNotAppliedTwice() {
    try (RawSession session = new RawSession(cluster)) {
      BatchReply first = session.applied(1, 1, Messages.append(key, "a"));

      // The new leader has the same session table.
      String next = cluster.followers().get(0);
      cluster.elect(next);
      BatchReply second = session.applied(1, 1, Messages.append(key, "a"));
      assertThat(second.getDuplicate()).isTrue();
      assertThat(second.getResult()).isEqualTo(first.getResult());

      // The session continues on the new leader.
      session.applied(2, 2, Messages.append(key, "b"));
      assertThat(session.read(key)).isEqualTo("ab");
    }
  }

  @Test
  void aBatchResentWhileTheFirstCopyIsPendingIsNotAppliedTwice() {
    try (RawSession session = new RawSession(cluster)) {
      Eventually.eventually(
          "one leader answers both",
          () -> {
            // Both copies get the same reply.
            List<BatchReply> replies = twiceWhileNothingIsCommitted(session);
            assertThat(replies).hasSize(2);
            assertThat(replies.get(0).getResult()).isEqualTo(replies.get(1).getResult());
            assertThat(replies.stream().filter(BatchReply::getDuplicate)).isNotEmpty();
          });
      assertThat(session.read(key)).isEqualTo("a");
    }
  }

  /**
   * Sends one batch on two streams while commits are blocked. Returns a reply of each, or fewer if
   * the leader changed meanwhile.
   */
  private List<BatchReply> twiceWhileNothingIsCommitted(RawSession session) {
    String leader = cluster.leader();
    // Only a full entry is submitted before the previous one commits, and four copies fill one.
    ByteString operations =
        Messages.put(key + " beside", "x".repeat(512 << 10)).concat(Messages.append(key, "a"));
    try (RawClient one = cluster.raw(leader);
        RawClient other = cluster.raw(leader)) {
      // Hold back the leader's messages, so that nothing commits.
      cluster.silence(leader);
      for (RawClient client : List.of(one, other)) {
        long logged = cluster.division(leader).getRaftLog().getNextIndex();
        for (int copies = client.equals(one) ? 1 : 4; copies > 0; copies--) {
          client.send(Messages.batch(session.id(), 1, 1, operations));
        }
        Eventually.until(
            "the batch is in the leader's log, or the leadership is lost",
            () ->
                cluster.division(leader).getRaftLog().getNextIndex() > logged
                    || !cluster.info(leader).isLeader());
      }
      cluster.heal();
      return Stream.of(one.answer(session.id(), 1), other.answer(session.id(), 1))
          .filter(ServerMessage::hasApplied)
          .map(ServerMessage::getApplied)
          .toList();
    } finally {
      cluster.heal();
    }
  }

  @Test
  void aBatchResentAfterItsReplyWasLostGetsTheStoredReply() {
    try (RawSession session = new RawSession(cluster)) {
      // The client disconnects before the reply arrives.
      ByteString operations = Messages.append(key, "a");
      while (cluster.state(cluster.leader()).lastSequence(session.id()) < 1) {
        try (RawClient gone = cluster.raw(cluster.leader())) {
          long logged = cluster.division(cluster.leader()).getRaftLog().getNextIndex();
          gone.send(Messages.batch(session.id(), 1, 1, operations));
          Eventually.until(
              "the batch is in the log",
              () -> cluster.division(cluster.leader()).getRaftLog().getNextIndex() > logged);
        }
      }

      // The client resends the batch and gets the stored reply.
      BatchReply reply = session.applied(1, 1, operations);
      assertThat(reply.getDuplicate()).isTrue();
      assertThat(reply.getResult().getNumbersList()).containsExactly(1L);
      assertThat(session.read(key)).isEqualTo("a");
    }
  }

  @Test
  void aBatchAfterASequenceGapIsRejectedUntilTheGapIsFilled() {
    try (RawSession session = new RawSession(cluster)) {
      session.applied(1, 1, Messages.append(key, "a"));

      // Batch 3 arrives before batch 2: nothing is executed or stored.
      Refusal refusal = session.refused(3, 2, Messages.append(key, "c"));
      assertThat(refusal.getCode()).isEqualTo(Code.OUT_OF_ORDER);
      assertThat(refusal.getActual()).isEqualTo(3);
      assertThat(refusal.getLimit()).isEqualTo(2);
      assertThat(session.read(key)).isEqualTo("a");

      // In order, both are applied, even though batch 3 now has a different payload.
      session.applied(2, 2, Messages.append(key, "b"));
      BatchReply third = session.applied(3, 2, Messages.append(key, "C"));
      assertThat(third.getResult().getNumbersList()).containsExactly(3L);
      assertThat(session.read(key)).isEqualTo("abC");
    }
  }

  @Test
  void aDifferentBatchWithAUsedSequenceNumberIsRejected() {
    try (RawSession session = new RawSession(cluster)) {
      session.applied(1, 1, Messages.append(key, "a"));
      Refusal refusal = session.refused(1, 1, Messages.append(key, "b"));
      assertThat(refusal.getCode()).isEqualTo(Code.SEQUENCE_REUSED);
      assertThat(session.read(key)).isEqualTo("a");

      // The original batch still gets its stored reply.
      assertThat(session.applied(1, 1, Messages.append(key, "a")).getDuplicate()).isTrue();
    }
  }

  @Test
  void acknowledgedRepliesAreDiscarded() {
    try (RawSession session = new RawSession(cluster)) {
      session.applied(1, 1, Messages.append(key, "a"));
      session.applied(2, 1, Messages.append(key, "b"));
      assertThat(session.applied(1, 1, Messages.append(key, "a")).getDuplicate()).isTrue();

      // Batch 3 acknowledges the replies to batches 1 and 2.
      session.applied(3, 3, Messages.append(key, "c"));
      for (String text : List.of("a", "b")) {
        long sequence = text.equals("a") ? 1 : 2;
        Refusal refusal = session.refused(sequence, sequence, Messages.append(key, text));
        assertThat(refusal.getCode()).isEqualTo(Code.STALE);
      }
      assertThat(session.read(key)).isEqualTo("abc");
    }
  }

  @Test
  void aSessionHasABoundedNumberOfUnacknowledgedReplies() {
    try (RawSession session = new RawSession(cluster)) {
      // Fill the window with batches that acknowledge no replies.
      for (int i = 1; i <= Limits.SESSION_WINDOW; i++) {
        session.applied(i, 1, Messages.append(key, "x"));
      }
      // The next batch is rejected, but duplicates still get their stored replies.
      long next = Limits.SESSION_WINDOW + 1;
      Refusal refusal = session.refused(next, 1, Messages.append(key, "y"));
      assertThat(refusal.getCode()).isEqualTo(Code.WINDOW_EXCEEDED);
      assertThat(session.applied(1, 1, Messages.append(key, "x")).getDuplicate()).isTrue();

      // Acknowledging one reply frees one slot.
      session.applied(next, 2, Messages.append(key, "y"));
      assertThat(session.read(key)).isEqualTo("x".repeat(Limits.SESSION_WINDOW) + "y");
    }
  }

  @Test
  void aSessionMayBeUsedOnTwoStreams() {
    // Two processes use the same session and the same sequence numbers.
    try (RawSession one = new RawSession(cluster);
        RawClient other = cluster.raw(cluster.leader())) {
      int mine = 0;
      for (long sequence = 1; sequence <= 20; sequence++) {
        other.send(Messages.batch(one.id(), sequence, sequence, Messages.append(key, "o")));
        ServerMessage answer = one.write(sequence, sequence, Messages.append(key, "m"));
        ServerMessage others = other.answer(one.id(), sequence);

        // For each sequence number, one batch is applied and the other is rejected.
        boolean won = answer.hasApplied();
        mine += won ? 1 : 0;
        if (others.getRefusal().getCode() != Code.NOT_LEADER) {
          assertThat(others.hasApplied()).isNotEqualTo(won);
          assertThat((won ? others : answer).getRefusal().getCode())
              .isIn(Code.SEQUENCE_REUSED, Code.STALE);
        }
      }
      String value = one.read(key);
      assertThat(value).hasSize(20);
      assertThat(value.chars().filter(c -> c == 'm').count()).isEqualTo(mine);
    }
  }

  @Test
  void aDuplicateGetsTheSameLimitErrorAsTheOriginal() {
    ByteString full = ByteString.copyFrom(new byte[Limits.MAX_VALUE_BYTES]);
    ByteString name = ByteString.copyFromUtf8(key);
    try (RawSession session = new RawSession(cluster);
        RawSession other = new RawSession(cluster)) {
      // An append to a value of maximum size is rejected.
      session.applied(
          1,
          1,
          Messages.operations(
              Messages.operation(io.ratiskv.protocol.v1.Operation.Kind.PUT, name, full)));
      BatchReply refused = session.applied(2, 2, Messages.append(key, "a"));
      assertThat(refused.getResult().getRefusalsList()).hasSize(1);
      assertThat(refused.getResult().getRefusals(0).getCode()).isEqualTo(Code.VALUE_TOO_LARGE);

      // The append would fit now, but the retry gets the stored refusal.
      other.applied(1, 1, Messages.put(key, "short"));
      BatchReply again = session.applied(2, 2, Messages.append(key, "a"));
      assertThat(again.getDuplicate()).isTrue();
      assertThat(again.getResult()).isEqualTo(refused.getResult());
      assertThat(session.read(key)).isEqualTo("short");
    }
  }

  @Test
  void aRetriedOpenReturnsTheSameSession() {
    try (RawSession session = new RawSession(cluster)) {
      assertThat(session.reopen()).isEqualTo(session.id());
      session.applied(1, 1, Messages.append(key, "a"));
      assertThat(session.reopen()).isEqualTo(session.id());

      // Reopening the session keeps its stored replies.
      assertThat(session.applied(1, 1, Messages.append(key, "a")).getDuplicate()).isTrue();

      // The next leader returns the same session too.
      cluster.elect(cluster.followers().get(0));
      assertThat(session.reopen()).isEqualTo(session.id());
    }
  }

  @Test
  void aBatchOfAClosedSessionIsNotExecuted() {
    try (RawSession session = new RawSession(cluster)) {
      session.applied(1, 1, Messages.append(key, "a"));
      session.end();
      for (long sequence = 1; sequence <= 2; sequence++) {
        Refusal refusal = session.refused(sequence, 1, Messages.append(key, "a"));
        assertThat(refusal.getCode()).isEqualTo(Code.SESSION_EXPIRED);
      }
      assertThat(session.read(key)).isEqualTo("a");

      // Closing it again is not an error, and the same nonce now opens a new session.
      session.end();
      assertThat(session.reopen()).isNotEqualTo(session.id());
    }
  }

  @Test
  void sequenceNumbersAtTheLimitsOfTheirRangeAreHandled() {
    try (RawSession session = new RawSession(cluster)) {
      // Sequence numbers range from 1 to 2^63 - 1, and firstUnanswered from 1 to the sequence.
      for (long[] numbers : new long[][] {{0, 0}, {0, 1}, {1, 0}, {1, 2}, {-1, 1}, {-1, -1}}) {
        Refusal refusal = session.refused(numbers[0], numbers[1], Messages.append(key, "a"));
        assertThat(refusal.getCode()).isEqualTo(Code.MALFORMED);
      }
      // The largest sequence number is merely out of order, and doesn't move the window.
      for (long first : new long[] {1, Long.MAX_VALUE}) {
        Refusal refusal = session.refused(Long.MAX_VALUE, first, Messages.append(key, "a"));
        assertThat(refusal.getCode()).isEqualTo(Code.OUT_OF_ORDER);
      }
      session.applied(1, 1, Messages.append(key, "a"));
      assertThat(session.read(key)).isEqualTo("a");
    }
  }

  @Test
  void anotherClientResolvesEachWriteEvenAfterLaterWrites() {
    Map<RequestId, Boolean> written = new HashMap<>();
    try (AsyncKvClient writer = cluster.asyncClient();
        KvClient other = cluster.client()) {
      for (int i = 0; i < 40; i++) {
        KvFuture<PutResult> put =
            i % 3 == 2 ? writer.put(key, "new", If.absent()) : writer.put(key, "value " + i);
        boolean applied = put.join().applied();
        written.put(put.requestId().orElseThrow(), applied);
      }
      Map<RequestId, Boolean> resolved = new HashMap<>();
      for (RequestId id : written.keySet()) {
        Resolution resolution = other.resolve(id);
        assertThat(resolution).isNotInstanceOf(Resolution.Lost.class);
        resolved.put(id, resolution instanceof Resolution.Applied);
      }
      assertThat(resolved).isEqualTo(written);
    }
    cluster.awaitEqualDigests();
  }
}
