package io.ratiskv.client;

import static io.ratiskv.client.Harness.NEVER_APPLIED;
import static io.ratiskv.client.Harness.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests conditional writes over real gRPC. */
@Timeout(30)
class ConditionsTest {
  private final FakeCluster cluster = new FakeCluster(1);
  private final KvClient client =
      KvClient.builder().endpoints(cluster.endpoints()).tuning(Harness.LONG_TIMEOUTS).build();
  private final AsyncKvClient async = client.async();

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  @Test
  void aConditionalPutIsAppliedOnlyIfTheVersionMatches() {
    PutResult first = client.put("k", "a", If.absent());
    assertThat(first.applied()).isTrue();
    assertThat(client.get("k").version()).isEqualTo(first.version());
    PutResult second = result(async.put("k", "b", If.version(first.version())));
    assertThat(second.applied()).isTrue();

    // Both failed puts return the current version, with which the caller can retry.
    PutResult stale = new PutResult(false, second.version());
    assertThat(client.put("k", "c", If.version(first.version()))).isEqualTo(stale);
    assertThat(result(async.put("k", "c", If.absent()))).isEqualTo(stale);
    assertThat(client.put("missing", "c", If.exists())).isEqualTo(new PutResult(false, 0));
    assertThat(client.get("k").valueAsString()).isEqualTo("b");
  }

  @Test
  void aConditionalAppendIsAppliedOnlyAtTheExpectedOffset() {
    assertThat(client.append("k", "abc", If.length(0)).length()).isEqualTo(3);
    AppendResult second = client.append("k", "de", If.length(3));
    assertThat(second.applied()).isTrue();
    assertThat(second.length()).isEqualTo(5);
    assertThat(result(async.append("k", "de", If.length(3))))
        .isEqualTo(new AppendResult(false, second.version(), 0));
    assertThat(client.get("k").valueAsString()).isEqualTo("abcde");
  }

  @Test
  void aDeleteWhoseConditionFailsReturnsTheCurrentVersion() {
    long version = client.put("k", "a").version();
    assertThat(client.delete("k", If.value("b"))).isEqualTo(new DeleteResult(false, version));
    assertThat(client.delete("missing", If.value(""))).isEqualTo(new DeleteResult(false, 0));
    assertThat(client.delete("missing", If.absent())).isEqualTo(new DeleteResult(false, 0));
    DeleteResult deleted = result(async.delete("k", If.value("a")));
    assertThat(deleted.applied()).isTrue();
    assertThat(deleted.version()).isGreaterThan(version);
  }

  @Test
  void numericConditionsKeepACounterWithinBounds() {
    client.increment("stock", 1);
    Transaction sale = new Transaction().when("stock", If.atLeast(1)).increment("stock", -1);
    assertThat(client.commit(sale).applied()).isTrue();
    assertThat(client.commit(sale).applied()).isFalse();
    assertThat(client.put("stock", "20", If.atMost(-1)).applied()).isFalse();
    assertThat(client.put("stock", "20", If.atMost(0)).applied()).isTrue();
  }

  @Test
  void allConditionsOfAWriteHaveToHold() {
    long version = client.put("k", "a").version();
    assertThat(client.put("k", "b", If.exists(), If.value("b")).applied()).isFalse();
    assertThat(client.put("k", "b", If.notVersion(version), If.value("a")).applied()).isFalse();
    assertThat(client.put("k", "b", If.version(version), If.value("a")).applied()).isTrue();
  }

  /** Without deduplication, the retry would see its own write and report a conflict. */
  @Test
  void aRetriedConditionalWriteReturnsItsOriginalResult() {
    Set<Long> lost = new HashSet<>();
    cluster.rule(message -> {
      if (message.hasBatch() && lost.add(message.getBatch().getSequence())) {
        // Apply the batch, but withhold its reply from the client.
        cluster.state().answer(message);
        return List.of(Messages.refused(message, Code.UNAVAILABLE));
      }
      return null;
    });
    PutResult put = client.put("k", "a", If.absent());
    assertThat(put.applied()).isTrue();
    assertThat(client.put("k", "b", If.version(put.version())).applied()).isTrue();
    assertThat(client.put("k", "c", If.value("b")).applied()).isTrue();
    assertThat(client.append("k", "d", If.length(1)).length()).isEqualTo(2);
    assertThat(client.put("k", "e", If.absent()).applied()).isFalse();
    assertThat(client.increment("n", 5)).isEqualTo(5);
    assertThat(client.delete("k", If.exists()).applied()).isTrue();
    assertThat(client.deleteRange(KeyRange.all())).isEqualTo(1);
    assertThat(cluster.state().duplicates()).isEqualTo(8);
  }

  @Test
  void resolvingAConditionalWriteReflectsWhetherItsConditionHeld() {
    client.put("k", "a");
    // From now on, writes are applied but get no reply.
    cluster.rule(message -> {
      if (message.hasBatch()) {
        cluster.state().answer(message);
        return List.of();
      }
      return null;
    });
    assertThat(resolved(async.put("k", "b", If.exists())))
        .isInstanceOfSatisfying(
            Resolution.Applied.class, applied -> assertThat(applied.number()).isEqualTo(1));
    assertThat(resolved(async.put("k", "c", If.absent()))).isEqualTo(NEVER_APPLIED);
    assertThat(resolved(async.increment("k", 1))).isEqualTo(NEVER_APPLIED);
    assertThat(resolved(async.increment("n", 12)))
        .isInstanceOfSatisfying(
            Resolution.Applied.class, applied -> assertThat(applied.number()).isEqualTo(12));
    Transaction otherwise = new Transaction().when("k", If.absent()).otherwise().put("x", "y");
    assertThat(resolved(async.commit(otherwise)))
        .isInstanceOfSatisfying(
            Resolution.Applied.class, applied -> assertThat(applied.number()).isZero());
  }

  private Resolution resolved(KvFuture<?> write) {
    write.cancel(false);
    return client.resolve(write.requestId().orElseThrow());
  }

  @Test
  void invalidConditionsAreRejectedByTheClient() {
    assertThatThrownBy(() -> If.version(-1))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("version must be at least 0, got -1");
    assertThatThrownBy(() -> If.length(Limits.MAX_VALUE_BYTES + 1))
        .isInstanceOf(LimitExceededException.class);
    byte[] large = new byte[Limits.MAX_VALUE_BYTES];
    assertThatThrownBy(() -> client.put(new byte[] {1}, large, If.value(large)))
        .isInstanceOf(LimitExceededException.class)
        .hasMessageContaining("request size in bytes must be at most 1114112, got 2097");
  }
}
