package io.ratiskv.client;

import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.internal.engine.Engine;
import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.client.internal.stream.ScanTurns;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.platform.commons.support.ReflectionSupport;

/** Tests a scan that starts while other scans have all turns. */
class WaitingScansTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final ScanReply ONE_KEY = ScanReply.newBuilder().setCount(1).setDone(true).build();

  private final ScriptedTransport transport = new ScriptedTransport();

  /** It has no ticks, and so repeats no rejected scan. */
  private final KvClient kv =
      Harness.scripted(transport)
          .tuning(Tuning.of(HOUR, HOUR, HOUR, HOUR, HOUR))
          .timeout(HOUR)
          .build();

  private List<ScriptedTransport.ServerEnd<ScanRequest, ScanReply>> others;

  @BeforeEach
  void takeAllTurns() {
    transport.lead(kv);
    for (int i = 0; i < ScanTurns.MAX_STARTING; i++) {
      var _ = kv.async().count(KeyRange.prefix("other/"));
    }
    others = Stream.generate(transport::nextScan).limit(ScanTurns.MAX_STARTING).toList();
  }

  @AfterEach
  void close() {
    kv.close();
  }

  @Test
  void aScanThatGetsItsTurnWhileItIsSubmittedStillFollowsTheEarlierWrites() throws Exception {
    var _ = kv.async().put("own/k", "v");
    CompletableFuture<CompletableFuture<Long>> count = new CompletableFuture<>();
    ReentrantLock lock = engineLock();

    lock.lock();
    try {
      Thread caller =
          Thread.ofPlatform()
              .start(() -> count.complete(kv.async().count(KeyRange.prefix("own/"))));
      await().until(() -> lock.hasQueuedThread(caller));
      others.getFirst().reply(ONE_KEY);
    } finally {
      lock.unlock();
    }

    CompletableFuture<Long> submitted = result(count);
    transport.assertNoScan();
    transport.leader().open(9);
    transport.leader().reply(applied(transport.leader().takeBatch(), 10));
    transport.nextScan().reply(ONE_KEY);
    assertThat(result(submitted)).isEqualTo(1);
  }

  /** The rejected scans may wait for a long one whose caller needs this scan to continue. */
  @Test
  void aScanDoesNotWaitForTheScansThatTheServerRejects() {
    CompletableFuture<Long> count = kv.async().count(KeyRange.prefix("own/"));
    Refusal.Builder full = Refusal.newBuilder().setCode(Code.OVERLOADED);

    others.forEach(scan -> scan.reply(ScanReply.newBuilder().setRefusal(full).build()));

    transport.nextScan().reply(ONE_KEY);
    assertThat(result(count)).isEqualTo(1);
  }

  private ReentrantLock engineLock() throws Exception {
    Engine engine = kv.async().calls().engine();
    return (ReentrantLock)
        ReflectionSupport.tryToReadFieldValue(Engine.class.getDeclaredField("lock"), engine).get();
  }
}
