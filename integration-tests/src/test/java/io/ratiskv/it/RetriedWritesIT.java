package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvFuture;
import io.ratiskv.client.LabNetwork;
import io.ratiskv.client.PutResult;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionParts;
import io.ratiskv.protocol.v1.BatchReply;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests retries of conditional writes, increments and transactions. Each would return a different
 * result if it were executed twice: a compare-and-set would see its own write.
 */
@Slow
class RetriedWritesIT {
  /** Frequent snapshots and small segments get the log purged quickly. */
  @RegisterExtension
  static final KvCluster cluster =
      KvCluster.of(3, new SnapshotPolicy(32 << 10, SnapshotPolicy.NEVER), 8 << 10)
          .withEngines(Engines.MIXED);

  private final String key;
  private final String counter;

  /** The session's batches in order, each with its first reply. */
  private final Map<ByteString, BatchReply> answers = new LinkedHashMap<>();

  RetriedWritesIT(TestInfo test) {
    key = test.getDisplayName();
    counter = key + " counter";
  }

  /** Writes each kind of operation and each kind of condition. */
  private void writeAll(RawSession session) {
    long first = write(session, new Transaction().when(key, If.absent()).put(key, "a"), 1);
    long second =
        write(session, new Transaction().when(key, If.version(first)).append(key, "b"), 1);
    write(session, new Transaction().when(key, If.value("ab")).append(key, "c"), 1);
    long third = write(session, new Transaction().when(key, If.length(3)).append(key, "d"), 1);
    write(session, new Transaction().when(key, If.notVersion(third)).put(key, "not now"), 0);
    write(session, new Transaction().when(key, If.exists()).delete(key), 1);
    long lease = key.hashCode() * 2L + 1;
    Operation increment =
        Operation.newBuilder()
            .setKind(Operation.Kind.INCREMENT)
            .setKey(ByteString.copyFromUtf8(counter))
            .setDelta(5)
            .build();
    write(
        session,
        Messages.operations(
            increment,
            Leases.open(lease, 60_000),
            Leases.put(key + " leased", lease),
            Leases.renew(lease, 60_000),
            Leases.close(lease)),
        5L,
        0L,
        1L,
        0L,
        1L);
    Operation.Builder last =
        operation(
            new Transaction()
                .when(key, If.absent())
                .when(counter, If.value("5"))
                .put(key, "back")
                .increment(counter, 1)
                .get(counter)
                .otherwise()
                .get(key));
    // Added without the client, because releases/compare runs this test with the previous one.
    last.getTransactionBuilder()
        .addThenBuilder()
        .setKind(Operation.Kind.PUT_NEXT)
        .setKey(ByteString.copyFromUtf8(key + " log/"));
    write(session, Messages.operations(last.build()), 1L);
    assertThat(second).isGreaterThan(first);
  }

  private static Operation.Builder operation(Transaction transaction) {
    return Operation.newBuilder()
        .setKind(Operation.Kind.TRANSACTION)
        .setTransaction(TransactionParts.of(transaction));
  }

  private long write(RawSession session, Transaction transaction, long number) {
    return write(session, Messages.operations(operation(transaction).build()), number);
  }

  /**
   * Writes a batch and returns its version. The reply is never acknowledged, so it stays stored.
   */
  private long write(RawSession session, ByteString operations, Long... numbers) {
    BatchReply answer = session.applied(answers.size() + 1, 1, operations);
    assertThat(answer.getResult().getNumbersList()).containsExactly(numbers);
    answers.put(operations, answer);
    return answer.getResult().getVersion();
  }

  private void sendAllAgain(RawSession session) {
    long sequence = 0;
    for (Map.Entry<ByteString, BatchReply> each : answers.entrySet()) {
      assertThat(session.applied(++sequence, 1, each.getKey()))
          .isEqualTo(each.getValue().toBuilder().setDuplicate(true).build());
    }
    assertThat(session.read(key)).isEqualTo("back");
    assertThat(session.read(counter)).isEqualTo("6");
  }

  @Test
  void retriedWritesGetTheSameRepliesFromANewLeader() {
    try (RawSession session = new RawSession(cluster)) {
      writeAll(session);
      cluster.elect(cluster.followers().get(0));
      sendAllAgain(session);
    }
  }

  @Test
  void retriedWritesGetTheSameRepliesAfterAllServersRestart() throws IOException {
    try (RawSession session = new RawSession(cluster)) {
      writeAll(session);
      cluster.restartAll();
      sendAllAgain(session);
    }
  }

  @Test
  void retriedWritesGetTheSameRepliesFromAServerThatInstalledASnapshot() throws IOException {
    try (RawSession session = new RawSession(cluster);
        KvClient kv = cluster.client()) {
      String away = cluster.followers().get(0);
      int installs = cluster.links().installs(away);
      cluster.kill(away);
      writeAll(session);
      long logged = cluster.division(cluster.leader()).getRaftLog().getNextIndex();
      for (String id : cluster.idsBut(away)) {
        Eventually.until(
            id + " has purged what " + away + " lacks",
            () -> {
              kv.put("filler", "x".repeat(16 << 10));
              return cluster.division(id).getRaftLog().getStartIndex() >= logged;
            });
      }
      cluster.restart(away);
      Eventually.until("an installed snapshot", () -> cluster.links().installs(away) > installs);
      cluster.awaitEqualDigests();
      cluster.elect(away);
      sendAllAgain(session);
    }
  }

  @Test
  void aClientWhoseReplyWasLostLearnsThatItsConditionalPutWasApplied() {
    try (LabNetwork network = new LabNetwork(1);
        KvClient kv = network.carry(cluster.builder()).timeout(Eventually.TIMEOUT).build();
        KvClient other = cluster.client()) {
      network.setBad(false);
      kv.put("before", "so that it has a session");

      // The client takes a lock, and all its responses are lost until the leader has changed.
      network.setDeaf(true);
      KvFuture<PutResult> put = kv.async().put(key, "mine", If.absent());
      Eventually.until("the lock is taken", () -> other.get(key).found());
      cluster.elect(cluster.followers().get(0));
      network.setDeaf(false);

      // The retry reports success, not a conflict with the client's own write.
      assertThat(put.join()).isEqualTo(new PutResult(true, other.get(key).version()));
      assertThat(other.put(key, "too late", If.absent()).applied()).isFalse();
    }
  }
}
