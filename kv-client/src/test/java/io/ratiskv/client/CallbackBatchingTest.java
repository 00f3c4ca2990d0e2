package io.ratiskv.client;

import static io.ratiskv.client.Messages.applied;
import static io.ratiskv.client.Messages.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.protocol.v1.Batch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the batches that asynchronous calls form while the network thread is busy. */
@Timeout(30)
@SuppressWarnings("FutureReturnValueIgnored") // These tests check the sent messages.
class CallbackBatchingTest {
  /** A tick would send the queued calls too. */
  private static final Duration NEVER = Duration.ofMinutes(10);

  private final Queue<Runnable> callbackTasks = new ConcurrentLinkedQueue<>();
  private volatile boolean holdsCallbacks;

  private final ScriptedTransport transport = new ScriptedTransport();
  private final AsyncKvClient kv =
      Harness.scripted(transport)
          .tuning(Tuning.of(NEVER, NEVER, NEVER, Duration.ofMillis(1), Duration.ofMillis(5)))
          .callbackExecutor(this::execute)
          .buildAsync();
  private final ScriptedTransport.Session stream = Harness.ready(transport, kv);

  @AfterEach
  void close() {
    holdsCallbacks = false;
    kv.close();
  }

  @Test
  void twoGroupsOfCallbacksShareABatchUntilTheNetworkThreadIsFree() {
    runAsGroups(() -> put("a", "b"), () -> put("c", "d"));
    stream.assertNothingSent();

    stream.runNetworkTasks();

    assertThat(valuesOf(stream.takeBatch())).containsExactly("a", "b", "c", "d");
  }

  @Test
  void theOnlyCallOfAGroupIsSentWithoutTheNetworkThread() {
    runAsGroups(() -> put("only"));

    assertThat(valuesOf(stream.takeBatch())).containsExactly("only");
  }

  /** If the burst left in two batches, the leader's commit delay would wait for a third. */
  @Test
  void aBurstFromOutsideCallbacksDoesNotWaitForTheNetworkThread() {
    stream.queueNetworkTasks();

    put("a", "b", "c");

    assertThat(valuesOf(stream.takeBatch())).containsExactly("a");
    assertThat(valuesOf(stream.takeBatch())).containsExactly("b");
    assertThat(stream.hasNetworkTasks()).isFalse();
  }

  @Test
  void aGroupWithNothingLeftToSendDoesNotWakeTheNetworkThread() {
    runAsGroups(() -> {
      put("a", "b");
      // Sends the two puts, which then stay pending.
      kv.count(KeyRange.all());
    });

    assertThat(valuesOf(stream.takeBatch())).containsExactly("a", "b");
    assertThat(stream.hasNetworkTasks()).isFalse();
  }

  @Test
  void aRequestIdDoesNotWaitForTheNetworkThread() {
    List<KvFuture<PutResult>> puts = new ArrayList<>();
    runAsGroups(() -> puts.addAll(put("a", "b")));

    assertThat(puts.get(0).requestId()).isPresent();

    assertThat(valuesOf(stream.takeBatch())).containsExactly("a", "b");
  }

  @Test
  void aCallbackThatAsksForARequestIdCanStillWithdrawItsWrite() {
    runAsGroups(() -> {
      KvFuture<PutResult> withdrawn = kv.put("k", "withdrawn");
      if (withdrawn.requestId().isEmpty()) {
        withdrawn.cancel(false);
      }
      put("kept");
    });

    assertThat(valuesOf(stream.takeBatch())).containsExactly("kept");
  }

  @Test
  void aGetFollowsTheWritesThatWaitForTheNetworkThread() {
    runAsGroups(() -> put("a", "b"));

    kv.get("k");

    long sequence = stream.takeBatch().getSequence();
    assertThat(stream.takeRead().getAfterSequence()).isEqualTo(sequence);
  }

  @Test
  void aWriteDoesNotOvertakeTheGetsThatWaitForTheNetworkThread() {
    runAsGroups(() -> List.of("j", "k").forEach(kv::get));
    stream.assertNothingSent();

    put("later");

    assertThat(stream.takeRead().getKeysCount()).isEqualTo(2);
    assertThat(valuesOf(stream.takeBatch())).containsExactly("later");
  }

  @Test
  void aWriteDoesNotOvertakeTheGetsOfAnEarlierGroup() {
    runAsGroups(() -> List.of("j", "k").forEach(kv::get), () -> put("later"));

    stream.runNetworkTasks();

    assertThat(stream.takeRead().getKeysCount()).isEqualTo(2);
    assertThat(valuesOf(stream.takeBatch())).containsExactly("later");
  }

  @Test
  void aGroupThatAlternatesGetsAndPutsSendsOneBatchAndOneRead() {
    runAsGroups(() -> {
      kv.get("i");
      put("a");
      kv.get("j");
      put("b");
    });

    stream.runNetworkTasks();

    assertThat(valuesOf(stream.takeBatch())).containsExactly("a", "b");
    assertThat(stream.takeRead().getKeysCount()).isEqualTo(2);
  }

  @Test
  void aCallbackFindsTheRequestIdOfAnEarlierGroupsWrite() {
    List<KvFuture<PutResult>> puts = new ArrayList<>();
    List<Boolean> hasId = new ArrayList<>();

    runAsGroups(
        () -> puts.addAll(put("a", "b")), () -> hasId.add(puts.get(0).requestId().isPresent()));

    assertThat(hasId).containsExactly(true);
  }

  @Test
  void theWritesThatWaitForTheNetworkThreadOfALostConnectionAreSentOnTheNext() {
    runAsGroups(() -> put("a", "b"));
    stream.assertNothingSent();

    stream.disconnect();

    ScriptedTransport.Session next = transport.welcome();
    next.open(9);
    assertThat(valuesOf(next.takeBatch())).containsExactly("a", "b");
  }

  @Test
  void aCountSendsTheWritesThatItMustSeeAndNamesThem() {
    runAsGroups(() -> put("a", "b"));

    kv.count(KeyRange.all());

    long sequence = stream.takeBatch().getSequence();
    assertThat(transport.nextScan().take().getAfterSequence()).isEqualTo(sequence);
  }

  @Test
  void aCloseSendsTheWritesThatWaitForTheNetworkThread() {
    runAsGroups(() -> put("a", "b"));

    close();

    assertThat(valuesOf(stream.takeBatch())).containsExactly("a", "b");
  }

  private List<KvFuture<PutResult>> put(String... values) {
    return Arrays.stream(values).map(value -> kv.put("k", value)).toList();
  }

  /** Runs each action on this thread, in a group of two callbacks, with no other call pending. */
  private void runAsGroups(Runnable... actions) {
    holdsCallbacks = true;
    for (Runnable action : actions) {
      // The first two puts leave alone, and the others share a batch.
      put("first", "second", "third", "fourth").get(3).thenRun(action);
      for (int batches = 0; batches < 3; batches++) {
        Batch batch = stream.takeBatch();
        stream.reply(applied(batch, 10 * batch.getSequence()));
      }
    }
    stream.queueNetworkTasks();
    while (!callbackTasks.isEmpty()) {
      callbackTasks.remove().run();
    }
  }

  private void execute(Runnable task) {
    if (holdsCallbacks) {
      callbackTasks.add(task);
    } else {
      task.run();
    }
  }
}
