package io.ratiskv.client;

import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static io.ratiskv.client.Messages.found;
import static io.ratiskv.client.Messages.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.internal.engine.ReadOrder;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ServerMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how many large batches the client sends to a leader that has lacked memory for them. */
@Timeout(30)
class LargeBatchRetryTest {
  private static final byte[] VALUE = new byte[Limits.MAX_VALUE_BYTES];

  private final ScriptedTransport transport = new ScriptedTransport();
  private final AsyncKvClient client = Harness.scripted(transport).buildAsync();
  private final List<CompletableFuture<PutResult>> puts = new ArrayList<>();
  private ScriptedTransport.Session stream;

  /** The first of two batches, and the only one that the stream has not rejected. */
  private Batch first;

  @BeforeEach
  void rejectTwoBatchesUntilOnlyOneIsResent() {
    put();
    stream = transport.welcome();
    stream.open(9);
    first = take(1);
    put();
    Batch second = take(2);
    for (int i = 0; i < 5; i++) {
      reject(first, 9 << 20, 8 << 20);
      first = take(1);
      // The fourth rejection halves the window to less than one batch.
      if (i < 3) {
        second = take(2);
      }
    }
    stream.reply(refused(second, Code.OUT_OF_ORDER));
  }

  @AfterEach
  void close() {
    client.close();
  }

  private void put() {
    puts.add(client.put("k", VALUE));
  }

  /** Takes the next batch, which must have this sequence number. */
  private Batch take(long sequence) {
    Batch batch = stream.takeBatch();
    assertThat(batch.getSequence()).isEqualTo(sequence);
    return batch;
  }

  private void reject(Batch batch, long actual, long limit) {
    ServerMessage.Builder message = refused(batch, Code.OVERLOADED).toBuilder();
    message.getRefusalBuilder().setActual(actual).setLimit(limit);
    stream.reply(message.build());
  }

  @Test
  void rejectedAndNewBatchesAreSentOneAtATimeAndInOrder() {
    put();
    reject(first, 9 << 20, 8 << 20);
    stream.reply(applied(take(1), 10));
    reject(take(2), 9 << 20, 8 << 20);
    stream.reply(applied(take(2), 11));
    stream.reply(applied(take(3), 12));

    assertThat(puts).map(put -> result(put).version()).containsExactly(10L, 11L, 12L);
  }

  /** The HTTP port reads in this order, and so in effect does a get beside blocking puts. */
  @Test
  void aBatchThatIsHeldBackDelaysOnlyTheReadsThatMustSeeIt() {
    CompletableFuture<GetResult> ordered = client.get("k");
    CompletableFuture<GetResult> independent =
        client.withReadOrder(ReadOrder.AFTER_ABANDONED_WRITES).get("other");

    Read read = stream.takeRead();
    assertThat(read.getAfterSequence()).isZero();
    stream.reply(found(read, 0, List.of("old")));
    assertThat(result(independent).valueAsString()).isEqualTo("old");
    stream.assertNothingSent();

    stream.reply(applied(first, 10));
    take(2);
    read = stream.takeRead();
    assertThat(read.getAfterSequence()).isEqualTo(2);
    stream.reply(found(read, 0, List.of("new")));
    assertThat(result(ordered).valueAsString()).isEqualTo("new");
  }

  @Test
  void responsesLetSeveralBatchesBeInFlightAgain() {
    stream.reply(applied(first, 10));
    for (int sequence = 2; sequence <= 10; sequence++) {
      stream.reply(applied(take(sequence), 10 + sequence));
      put();
    }
    put();

    take(11);
    take(12);
  }

  @Test
  void aRateLimitGetsAllBatchesAgainBecauseARenewalMayFollowThem() {
    reject(first, 0, 100);

    take(1);
    take(2);
  }

  @Test
  void aNewStreamGetsAllBatchesAgain() {
    stream.disconnect();
    stream = transport.welcome();

    take(1);
    take(2);
  }
}
