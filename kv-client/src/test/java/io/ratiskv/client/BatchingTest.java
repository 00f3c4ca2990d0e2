package io.ratiskv.client;

import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static io.ratiskv.client.Messages.found;
import static io.ratiskv.client.Messages.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Read;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests which calls are batched together, and in what order they are sent. */
@Timeout(30)
@SuppressWarnings("FutureReturnValueIgnored") // These tests check the sent messages.
class BatchingTest {
  private final ScriptedTransport transport = new ScriptedTransport();
  private final AsyncKvClient client = Harness.scripted(transport).buildAsync();

  @AfterEach
  void close() {
    client.close();
  }

  private ScriptedTransport.Session firstBatchInFlight() {
    client.put("k", "first");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    return stream;
  }

  /** The other tests rely on this, because a busy machine delays their responses. */
  @Test
  void aSlowScriptedResponseDoesNotStartThePacingForDistantServers() throws InterruptedException {
    ScriptedTransport.Session stream = Harness.ready(transport, client);
    client.put("k", "0");
    Batch slow = stream.takeBatch();
    Thread.sleep(100);
    stream.reply(applied(slow, 10));

    client.put("k", "1");
    stream.takeBatch();
    client.put("k", "2");
    stream.takeBatch();
    client.put("k", "3");
    Thread.sleep(100);

    stream.assertNothingSent();
  }

  @Test
  void aClientThatOnlyReadsOpensNoSession() {
    CompletableFuture<GetResult> get = client.get("k");
    ScriptedTransport.Session stream = transport.welcome();
    Read read = stream.takeRead();
    assertThat(read.getSession()).isZero();
    stream.reply(found(read, 0, List.of("v")));
    assertThat(result(get).valueAsString()).isEqualTo("v");
    stream.assertNothingSent();
  }

  @Test
  void aSingleWriteIsSentImmediately() {
    ScriptedTransport.Session stream = firstBatchInFlight();
    Batch first = stream.takeBatch();
    stream.reply(applied(first, 10));

    CompletableFuture<PutResult> put = client.put("k", "lone");
    Batch batch = stream.takeBatch();
    assertThat(batch.getSession()).isEqualTo(9);
    assertThat(batch.getSequence()).isEqualTo(2);
    assertThat(batch.getFirstUnanswered()).isEqualTo(2);
    assertThat(valuesOf(batch)).containsExactly("lone");
    stream.reply(applied(batch, 11));
    assertThat(result(put)).isEqualTo(new PutResult(true, 11));
  }

  @Test
  void queuedWritesAreBatchedInCallOrder() {
    // All writes queue up until the session is open.
    List<String> expected = IntStream.range(0, 100).mapToObj(i -> "v" + i).toList();
    List<KvFuture<AppendResult>> appends =
        expected.stream().map(value -> client.append("k", value)).toList();
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch batch = stream.takeBatch();
    assertThat(valuesOf(batch)).isEqualTo(expected);
    stream.assertNothingSent();
    stream.reply(applied(batch, 10));
    for (int i = 0; i < appends.size(); i++) {
      assertThat(result(appends.get(i)).version()).isEqualTo(10 + i);
    }
  }

  @Test
  void aSmallBatchIsHeldBackWhileTwoBatchesAreInFlight() {
    ScriptedTransport.Session stream = firstBatchInFlight();
    Batch first = stream.takeBatch();
    client.put("k", "second");
    stream.takeBatch();
    client.put("k", "third");
    client.put("k", "fourth");
    stream.assertNothingSent();

    stream.reply(applied(first, 10));
    Batch batched = stream.takeBatch();
    assertThat(valuesOf(batched)).containsExactly("third", "fourth");
    assertThat(batched.getFirstUnanswered()).isEqualTo(2);
  }

  @Test
  void batchesInFlightNeverExceedTheSessionWindow() {
    ScriptedTransport.Session stream = firstBatchInFlight();
    List<Batch> batches = new ArrayList<>(List.of(stream.takeBatch()));
    for (int i = 0; i < 10_000; i++) {
      client.put("k", "v");
    }
    for (int i = 1; i < Limits.SESSION_WINDOW; i++) {
      batches.add(stream.takeBatch());
    }
    stream.assertNothingSent();
    assertThat(batches)
        .extracting(Batch::getSequence)
        .containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L);

    // A reply to a later batch frees no slot: the window starts at the oldest unacknowledged batch.
    stream.reply(applied(batches.get(3), 10));
    stream.assertNothingSent();
    stream.reply(applied(batches.get(0), 10));
    assertThat(stream.takeBatch().getFirstUnanswered()).isEqualTo(2);
  }

  /** Up to feature level 4, a batch may examine 200,000 keys and delete 10,000 leased keys. */
  @Test
  void callsThatCouldExhaustAWorkBudgetAreSplitAcrossBatches() {
    KeySelector small = KeySelector.prefix("k").matching("?");
    for (int i = 0; i < 21; i++) {
      client.commit(new Transaction().whenNone(small));
    }
    Transaction many = new Transaction();
    IntStream.range(0, 30).forEach(i -> many.whenNone(small));
    client.commit(many);
    for (int i = 1; i <= 11; i++) {
      client.calls().writes().lease(Operation.Kind.CLOSE_LEASE, i, 0);
    }
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    for (int size : new int[] {20, 1, 1, 10, 1}) {
      Batch batch = stream.takeBatch();
      assertThat(Messages.operations(batch).getOperationCount()).isEqualTo(size);
      stream.reply(applied(batch, 10));
    }
  }

  @Test
  void aBatchIsBoundedByOperationsAndByBytes() {
    for (int i = 0; i < 3000; i++) {
      client.put("k", "v");
    }
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    assertThat(valuesOf(stream.takeBatch())).hasSize(Limits.MAX_BATCH_OPERATIONS);

    ScriptedTransport other = new ScriptedTransport();
    try (AsyncKvClient large = Harness.scripted(other).buildAsync()) {
      byte[] key = new byte[Limits.MAX_KEY_BYTES];
      large.put(key, new byte[Limits.MAX_VALUE_BYTES]);
      large.put(key, new byte[Limits.MAX_VALUE_BYTES]);
      stream = other.welcome();
      stream.open(9);
      Batch batch = stream.takeBatch();
      assertThat(valuesOf(batch)).hasSize(1);
      assertThat(batch.getOperations().size()).isLessThanOrEqualTo(Limits.MAX_BATCH_BYTES);
      assertThat(valuesOf(stream.takeBatch())).hasSize(1);
    }
  }

  @Test
  void aReadIsSentAfterEarlierWrites() {
    client.put("k", "v");
    client.get("k");
    ScriptedTransport.Session stream = transport.welcome();
    // The read also waits while the session is being opened.
    var open = stream.takeOpen();
    stream.assertNothingSent();
    stream.reply(Messages.opened(open.getNonce(), 9));
    assertThat(stream.takeBatch().getSequence()).isEqualTo(1);
    Read read = stream.takeRead();
    assertThat(read.getSession()).isEqualTo(9);
    assertThat(read.getAfterSequence()).isEqualTo(1);
  }

  @Test
  void aReadDoesNotOvertakeAQueuedWrite() {
    ScriptedTransport.Session stream = firstBatchInFlight();
    Batch first = stream.takeBatch();
    client.put("k", "second");
    stream.takeBatch();
    client.put("k", "third");
    client.get("k");
    stream.assertNothingSent();
    stream.reply(applied(first, 10));
    assertThat(valuesOf(stream.takeBatch())).containsExactly("third");
    assertThat(stream.takeRead().getAfterSequence()).isEqualTo(3);
  }

  @Test
  void readsAreBatchedAndTheirResultsMayArriveInPages() {
    CompletableFuture<GetResult> a = client.get("a");
    CompletableFuture<GetResult> b = client.get("b");
    CompletableFuture<GetResult> c = client.get("c");
    ScriptedTransport.Session stream = transport.welcome();
    Read read = stream.takeRead();
    assertThat(read.getKeysList())
        .extracting(key -> key.toStringUtf8())
        .containsExactly("a", "b", "c");
    stream.reply(found(read, 2, List.of("3")));
    assertThat(result(c).valueAsString()).isEqualTo("3");
    assertThat(a).isNotDone();
    stream.reply(found(read, 0, List.of("1", "2")));
    assertThat(result(a).valueAsString()).isEqualTo("1");
    assertThat(result(b).valueAsString()).isEqualTo("2");
    assertThat(result(b).version()).isEqualTo(7);
  }

  @Test
  void theCallerCanReuseItsArrays() {
    byte[] key = {'k'};
    byte[] value = {'v'};
    client.put(key, value);
    client.get(key);
    key[0] = 'x';
    value[0] = 'x';
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch batch = stream.takeBatch();
    assertThat(valuesOf(batch)).containsExactly("v");
    assertThat(Messages.operations(batch).getOperation(0).getKey().toStringUtf8()).isEqualTo("k");
    assertThat(stream.takeRead().getKeys(0).toStringUtf8()).isEqualTo("k");
  }

  /** The servers reject a batch that mixes a reading transaction with other operations. */
  @Test
  void aTransactionWithAGetIsSentInASeparateBatch() {
    client.put("k", "before");
    KvFuture<TransactionResult> reads = client.commit(new Transaction().get("k"));
    client.put("k", "after");
    client.commit(new Transaction().put("k", "with others"));
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch first = stream.takeBatch();
    assertThat(valuesOf(first)).containsExactly("before");
    Batch alone = stream.takeBatch();
    assertThat(Messages.operations(alone).getOperationList())
        .singleElement()
        .satisfies(operation -> assertThat(operation.hasTransaction()).isTrue());
    stream.reply(applied(first, 10));
    stream.reply(applied(alone, 11));
    assertThat(result(reads).version()).isEqualTo(11);
    assertThat(Messages.operations(stream.takeBatch()).getOperationCount()).isEqualTo(2);
  }

  /** Otherwise a batch could exceed the servers' limit on conditions and operations. */
  @Test
  void largeTransactionsAreSpreadAcrossBatches() {
    Transaction large = new Transaction();
    for (int i = 0; i < 1024; i++) {
      large.delete("k" + i);
    }
    for (int i = 0; i < 9; i++) {
      client.commit(large);
    }
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    assertThat(Messages.operations(stream.takeBatch()).getOperationCount()).isEqualTo(8);
    assertThat(Messages.operations(stream.takeBatch()).getOperationCount()).isEqualTo(1);
  }
}
