package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.Batch;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a listener is notified once per call, before the call's future completes. */
@Timeout(30)
class CallListenerTest {
  private final ScriptedTransport transport = new ScriptedTransport();
  private final Queue<String> ends = new ConcurrentLinkedQueue<>();

  private AsyncKvClient client(CallListener listener) {
    return Harness.scripted(transport).callListener(listener).buildAsync();
  }

  private void note(CallListener.Kind kind, CallListener.End end, long nanos) {
    assertThat(nanos).isBetween(1L, 30_000_000_000L);
    ends.add(kind + " " + end);
  }

  @Test
  void aListenerIsNotifiedOfTheOutcomeOfEachCall() {
    AsyncKvClient client = client(this::note);
    KvFuture<PutResult> done = client.put("k", "v");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch first = stream.takeBatch();
    stream.reply(applied(first, 10));
    result(done);
    assertThat(ends).containsExactly("PUT DONE");

    KvFuture<AppendResult> sent = client.append("k", "w");
    stream.takeBatch();
    KvFuture<PutResult> cancelled = client.put("k", "x");
    cancelled.cancel(true);
    assertThat(ends).containsExactly("PUT DONE", "PUT CANCELLED");
    CompletableFuture<GetResult> unanswered = client.get("k");
    client.close();
    failure(sent, ClientClosedException.class);
    failure(unanswered, ClientClosedException.class);
    assertThat(ends)
        .containsExactlyInAnyOrder(
            "PUT DONE", "PUT CANCELLED", "APPEND UNKNOWN", "GET NOT_APPLIED");
  }

  @Test
  void aListenerIsNotifiedOfACallThatTheClientRejectsAsOverloaded() {
    try (AsyncKvClient client =
        Harness.scripted(transport).maxPendingOperations(1).callListener(this::note).buildAsync()) {
      assertThat(client.get("k")).isNotDone();
      failure(client.put("k", "v"), OverloadedException.class);
      assertThat(ends).containsExactly("PUT NOT_APPLIED");
    }
  }

  @Test
  void aListenerThatThrowsAffectsNoCall() {
    assertCallSucceedsWith((kind, end, nanos) -> {
      throw new IllegalStateException("of the listener's own");
    });
  }

  @Test
  void aListenerThatThrowsAnErrorAffectsNoCall() {
    assertCallSucceedsWith((kind, end, nanos) -> {
      throw new StackOverflowError("of the listener's own");
    });
  }

  private void assertCallSucceedsWith(CallListener failing) {
    AsyncKvClient client = client(failing);
    KvFuture<PutResult> put = client.put("k", "v");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    stream.reply(applied(stream.takeBatch(), 10));
    assertThat(result(put).version()).isEqualTo(10);
    client.close();
  }
}
