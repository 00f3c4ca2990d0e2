package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.testing.OnRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The control experiment for {@link StaleReadIT}: in the same partitions, Ratis's own linearizable
 * read does return stale values. This shows that the scenario can expose a stale read.
 *
 * <p>If this test fails, Ratis may have been fixed (see {@code ReadIndexHeartbeats}). Then
 * reconsider using its read, and remove this test.
 */
@OnRequest
class RatisReadIT {
  private static final Logger LOG = LoggerFactory.getLogger(RatisReadIT.class);

  /**
   * Nearly every partition shows a stale read, because the old leader has just confirmed a read at
   * the same index.
   */
  private static final int MOST_PARTITIONS = 12;

  private static final int READS_EACH = 40;
  private static final Bytes KEY = Bytes.utf8("x");

  /** Uses the same election timeouts as {@link StaleReadIT}. */
  @RegisterExtension
  final KvCluster cluster =
      KvCluster.of(3)
          .withElectionTimeouts(Duration.ofMillis(500), Duration.ofMillis(2500))
          .withRatisLinearizableReads();

  private final ClientId clientId = ClientId.randomId();

  @Test
  void theLinearizableReadOfRatisReturnsStaleValuesDuringAPartition() {
    int stale = 0;
    int reads = 0;
    int partitions = 0;
    try (RawSession session = new RawSession(cluster)) {
      session.applied(1, 1, Messages.put("x", "1"));
      for (int n = 2; stale == 0 && partitions < MOST_PARTITIONS; n++) {
        List<String> seen = partition(session, n);
        partitions++;
        reads += seen.size();
        String old = String.valueOf(n - 1);
        stale += (int) seen.stream().filter(old::equals).count();
      }
    }
    LOG.warn(
        "{} partitions, {} reads of Ratis's at the old leader, {} stale", partitions, reads, stale);
    assertThat(stale)
        .as(
            "stale reads in %d partitions; if there are none, Ratis may have repaired its"
                + " linearizable read",
            partitions)
        .isPositive();
  }

  /**
   * Partitions the leader, writes a new value through the next leader, and runs Ratis's read on the
   * old leader.
   *
   * @return the values of the reads that started after the write was acknowledged
   */
  private List<String> partition(RawSession session, int n) {
    String old = cluster.leader();
    cluster.awaitEqualDigests();
    // Heartbeats confirm this read. The bug is that Ratis reuses the confirmation later.
    read(old).join();
    List<String> seen = new ArrayList<>();
    List<String> rest = cluster.idsBut(old);
    try (RawClient one = cluster.raw(rest.get(0));
        RawClient other = cluster.raw(rest.get(1))) {
      cluster.isolate(old);
      String next = cluster.leaderOtherThan(old);
      RawClient there = next.equals(rest.get(0)) ? one : other;
      ServerMessage written = there.write(session.id(), n, n, Messages.put("x", String.valueOf(n)));
      if (written.hasApplied()) {
        List<CompletableFuture<Void>> answers = new ArrayList<>();
        for (int i = 0; i < READS_EACH && cluster.info(old).isLeader(); i++) {
          answers.add(
              read(old)
                  .handle(
                      (value, failure) -> {
                        if (failure == null) {
                          synchronized (seen) {
                            seen.add(value);
                          }
                        }
                        return null;
                      }));
        }
        cluster.heal();
        CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new)).join();
      } else {
        cluster.heal();
        session.applied(n, n, Messages.put("x", String.valueOf(n)));
      }
    } finally {
      cluster.heal();
    }
    synchronized (seen) {
      return List.copyOf(seen);
    }
  }

  /**
   * Submits a read as a Ratis client would, and returns the value at the time of the reply. A state
   * machine query inside that read could not see a newer value.
   */
  private CompletableFuture<String> read(String server) {
    RaftServer.Division division = cluster.division(server);
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(clientId)
            .setServerId(division.getId())
            .setGroupId(division.getGroup().getGroupId())
            .setCallId(CallId.getAndIncrement())
            .setMessage(Message.EMPTY)
            .setType(RaftClientRequest.readRequestType())
            .build();
    CompletableFuture<RaftClientReply> reply;
    try {
      reply = ((RaftClientAsynchronousProtocol) division).submitClientRequestAsync(request);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
    return reply.thenApply(
        answer -> {
          if (!answer.isSuccess()) {
            throw new CompletionException(answer.getException());
          }
          return value(server);
        });
  }

  private String value(String server) {
    Value found = cluster.state(server).get(KEY);
    return found == null ? "" : found.toByteString().toStringUtf8();
  }
}
