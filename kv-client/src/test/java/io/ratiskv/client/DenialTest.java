package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static io.ratiskv.client.Messages.refused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ReadReply;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.ServerMessage;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests calls that the access rules deny, and the other calls in the same batch. */
@Timeout(30)
class DenialTest {
  private final ScriptedTransport transport = new ScriptedTransport();
  private final AsyncKvClient client = Harness.scripted(transport).buildAsync();

  @AfterEach
  void close() {
    client.close();
  }

  private static void assertDenied(CompletableFuture<?> call) {
    assertThat(failure(call, AccessDeniedException.class).outcome()).isEqualTo(Outcome.NOT_APPLIED);
  }

  /** Returns the result of three operations, of which the second is denied. */
  private static BatchResult middleDenied() {
    return BatchResult.newBuilder()
        .setVersion(7)
        .addNumbers(1)
        .addNumbers(0)
        .addNumbers(1)
        .addRefusals(OperationRefusal.newBuilder().setPosition(1).setCode(Code.DENIED))
        .build();
  }

  @Test
  void aDeniedWriteAffectsNeitherItsBatchNorItsSession() {
    KvFuture<PutResult> before = client.put("a", "1");
    KvFuture<PutResult> forbidden = client.put("forbidden", "2");
    KvFuture<AppendResult> after = client.append("b", "3");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    stream.reply(applied(stream.takeBatch(), middleDenied()));
    assertThat(result(before).version()).isEqualTo(7);
    assertDenied(forbidden);
    assertThat(result(after).length()).isEqualTo(1);

    KvFuture<PutResult> next = client.put("a", "4");
    Batch batch = stream.takeBatch();
    assertThat(batch.getSession()).isEqualTo(9);
    assertThat(batch.getSequence()).isEqualTo(2);
    stream.reply(applied(batch, 8));
    assertThat(result(next).version()).isEqualTo(8);
  }

  @Test
  void aDeniedWriteThatWasCancelledIsResolvedAsNeverApplied() {
    KvFuture<PutResult> before = client.put("a", "1");
    KvFuture<PutResult> forbidden = client.put("forbidden", "2");
    KvFuture<AppendResult> after = client.append("b", "3");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch batch = stream.takeBatch();
    assertThat(forbidden.cancel(false)).isTrue();
    stream.reply(applied(batch, middleDenied()));
    assertThat(result(before).version()).isEqualTo(7);
    assertThat(result(after).version()).isEqualTo(9);
    assertThat(result(client.resolve(forbidden.requestId().orElseThrow())))
        .isEqualTo(new Resolution.NeverApplied());
  }

  @Test
  void aDeniedReadDoesNotAffectOtherReadsInItsRequest() {
    CompletableFuture<GetResult> forbidden = client.get("forbidden");
    CompletableFuture<GetResult> allowed = client.get("a");
    ScriptedTransport.Session stream = transport.welcome();
    Read read = stream.takeRead();
    stream.reply(
        ServerMessage.newBuilder()
            .setRead(
                ReadReply.newBuilder()
                    .setId(read.getId())
                    .addResults(ReadResult.newBuilder().setDenied(true))
                    .addResults(
                        ReadResult.newBuilder()
                            .setFound(true)
                            .setValue(ByteString.copyFromUtf8("1"))))
            .build());
    assertDenied(forbidden);
    assertThat(result(allowed).valueAsString()).isEqualTo("1");
  }

  /** This happens when the client loses all its permissions, or reconnects as another principal. */
  @Test
  void theClientAbandonsItsSessionWhenAWholeBatchIsDenied() {
    KvFuture<PutResult> first = client.put("a", "1");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch batch = stream.takeBatch();
    KvFuture<PutResult> second = client.put("a", "2");
    stream.takeBatch();
    stream.reply(refused(batch, Code.DENIED));
    assertDenied(first);
    SessionExpiredException unknown = failure(second, SessionExpiredException.class);
    assertThat(unknown.outcome()).isEqualTo(Outcome.UNKNOWN);
    // The session is not closed, so that the unknown write can be resolved.
    CompletableFuture<Resolution> resolution = client.resolve(unknown.requestId().orElseThrow());
    stream.reply(Messages.fenced(stream.takeFence()));
    assertThat(result(resolution)).isEqualTo(new Resolution.NeverApplied());
  }

  @Test
  void aReadThatIsDeniedAsAWholeFails() {
    CompletableFuture<GetResult> get = client.get("a");
    ScriptedTransport.Session stream = transport.welcome();
    ClientMessage read = stream.take();
    stream.reply(refused(read, Code.DENIED));
    assertDenied(get);
  }

  @Test
  void aDeniedTransactionNamesTheKeyEvenAmongManyOthers() {
    try (FakeCluster cluster = new FakeCluster(1);
        KvClient kv = KvClient.builder().endpoints(cluster.endpoints()).build()) {
      cluster.state().forbid("admin/");
      assertThatThrownBy(() -> kv.transact(tx -> tx.getAll("a", "admin/1")))
          .isInstanceOf(AccessDeniedException.class)
          .hasMessageContaining("reading \"admin/1\"");
      assertThatThrownBy(() ->
              kv.transact(tx -> {
                for (int i = 0; i < 50; i++) {
                  tx.put("orders/" + i, "");
                }
                tx.put("admin/2", "");
                return null;
              }))
          .isInstanceOf(AccessDeniedException.class)
          .hasMessageContainingAll("\"admin/2\"", "and 41 more");
    }
  }
}
