package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Operation;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests writes that a cluster does not support yet, because some servers run an older release. */
@Timeout(30)
class FeatureLevelTest {
  private static final Expiry MINUTE = Expiry.after(Duration.ofMinutes(1));

  private final ScriptedTransport transport = new ScriptedTransport();
  private final AsyncKvClient client = Harness.scripted(transport).buildAsync();

  @AfterEach
  void close() {
    client.close();
  }

  @Test
  void aWriteAboveTheFeatureLevelFailsUnsentWithoutAffectingOtherWrites() {
    CompletableFuture<PutResult> first = client.put("k", "1");
    CompletableFuture<PutResult> waiting = client.put("k", "2", MINUTE);
    CompletableFuture<PutResult> last = client.put("k", "3");
    ScriptedTransport.Session stream = transport.accept();
    stream.reply(Messages.welcomeOfLevel(0));
    stream.open(9);
    RefusedException refused = failure(waiting, RefusedException.class);
    assertThat(refused.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(refused)
        .hasMessageContaining(
            "put: the operation requires feature level 2, but the cluster is at level 1");

    failure(client.expire("k", MINUTE), RefusedException.class);
    failure(client.lease(Duration.ofSeconds(3)), RefusedException.class);
    failure(client.commit(new Transaction().expire("k", MINUTE)), RefusedException.class);

    assertThat(failure(client.put("k", "4", If.atLeast(0)), RefusedException.class))
        .hasMessageContaining(
            "put: the operation requires feature level 3, but the cluster is at level 1");

    Batch batch = stream.takeBatch();
    assertThat(Messages.values(batch)).containsExactly("1", "3");
    stream.reply(applied(batch, 10));
    assertThat(result(first).version()).isEqualTo(10);
    assertThat(result(last).version()).isEqualTo(11);
  }

  @Test
  void theClientLearnsTheFeatureLevelWithEachConnection() {
    CompletableFuture<Boolean> refused = client.expire("k", MINUTE);
    ScriptedTransport.Session old = transport.accept();
    old.reply(Messages.welcomeOfLevel(1));
    old.open(9);
    failure(refused, RefusedException.class);
    old.disconnect();

    CompletableFuture<Boolean> accepted = client.expire("k", MINUTE);
    ScriptedTransport.Session stream = transport.accept();
    stream.reply(Messages.welcomeOfLevel(2));
    stream.open(9);
    Batch batch = stream.takeBatch();
    assertThat(Messages.operations(batch).getOperation(0).getKind())
        .isEqualTo(Operation.Kind.EXPIRE);
    stream.reply(applied(batch, 10));
    assertThat(result(accepted)).isTrue();
  }

  @Test
  void aPutThatKeepsTheExpiryIsNeverSentToAClusterAtLevelFour() {
    CompletableFuture<PutResult> put = client.put("k", "1", Expiry.keep());
    ScriptedTransport.Session stream = transport.accept();
    stream.reply(Messages.welcomeOfLevel(4));
    stream.open(9);
    assertThat(failure(put, RefusedException.class).code())
        .isEqualTo(RefusedException.Code.UNSUPPORTED);
    failure(client.commit(new Transaction().put("k", "1", Expiry.keep())), RefusedException.class);
  }
}
