package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.internal.RefusalFailures;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.OperationRefusal;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests key expiry over real gRPC. */
@Timeout(30)
class ExpiryTest {
  private static final Expiry MINUTE = Expiry.after(Duration.ofMinutes(1));

  private final FakeCluster cluster = new FakeCluster(1);
  private final KvClient client =
      KvClient.builder().endpoints(cluster.endpoints()).tuning(Harness.LONG_TIMEOUTS).build();

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  @Test
  void aKeyExistsUntilItsTtlExpires() {
    PutResult put = client.put("token", "x", MINUTE);
    GetResult found = client.get("token");
    assertThat(found.version()).isEqualTo(put.version());
    assertThat(found.expiresAfter()).contains(Duration.ofMinutes(1));
    cluster.state().advance(Duration.ofMillis(59_999));
    assertThat(client.getAll("token").get(0).expiresAfter()).contains(Duration.ofMillis(1));
    cluster.state().advance(Duration.ofMillis(1));
    assertThat(client.get("token").found()).isFalse();
  }

  @Test
  void aResultThatDoesNotKnowTheExpiryOfItsKeyThrows() {
    client.put("token", "x", MINUTE);
    KeyRange range = KeyRange.prefix("token");
    for (GetResult result :
        List.<GetResult>of(
            client.transact(tx -> tx.get("token")),
            client.commit(new Transaction().get("token")).value(0))) {
      assertThatIllegalStateException()
          .isThrownBy(result::expiresAfter)
          .withMessageContaining("KvClient.get");
      assertThatIllegalStateException().isThrownBy(result::leased);
    }
    Entry scanned = client.transact(tx -> tx.scan(range).get(0));
    assertThatIllegalStateException().isThrownBy(scanned::expiresAfter);
    GetResult missing = client.transact(tx -> tx.get("missing"));
    assertThat(missing.expiresAfter()).isEmpty();
  }

  @Test
  void aPutWithAnExpiryCanBeConditional() {
    long version = client.put("token", "x").version();
    assertThat(result(client.async().put("token", "y", MINUTE, If.absent())))
        .isEqualTo(new PutResult(false, version));
    assertThat(client.get("token").expiresAfter()).isEmpty();
    assertThat(client.put("token", "y", MINUTE, If.version(version)).applied()).isTrue();
    assertThat(client.get("token").expiresAfter()).isPresent();
  }

  @Test
  void anExpiryCanBeChangedWithoutRewritingTheValue() {
    long version = client.put("token", "x").version();
    assertThat(client.expire("token", MINUTE)).isTrue();
    assertThat(client.get("token").expiresAfter()).contains(Duration.ofMinutes(1));
    assertThat(result(client.async().expire("token", Expiry.never()))).isTrue();
    assertThat(client.get("token").expiresAfter()).isEmpty();
    assertThat(client.get("token").version()).isEqualTo(version);
    assertThat(client.expire("nobody", MINUTE)).isFalse();
  }

  @Test
  void aPutWithAnExpiryCountsAsTwoOperationsInATransaction() {
    TransactionResult done =
        client.commit(
            new Transaction().put("a", "1", MINUTE).expire("nobody", MINUTE).put("b", "23"));
    assertThat(List.of(done.number(0), done.number(1), done.number(2), done.number(3)))
        .containsExactly(1L, 1L, 0L, 2L);
    assertThat(client.get("a").expiresAfter()).isPresent();
    assertThat(client.get("b").expiresAfter()).isEmpty();
  }

  @Test
  void aTimeToLiveOutOfBoundsIsRejectedByTheClient() {
    for (Duration wrong :
        List.of(
            Duration.ZERO,
            Duration.ofMillis(-1),
            Duration.ofNanos(999_999),
            Duration.ofMillis(Limits.MAX_EXPIRY_MILLIS).plusNanos(1))) {
      assertThatThrownBy(() -> Expiry.after(wrong))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessage("time to live must be between 1 ms and 36500 days, got " + wrong);
    }
    assertThatThrownBy(() -> client.lease(Duration.ofMillis(999)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("ttl must be between 1000 ms and 36500 days, got PT0.999S");
  }

  @Test
  void aTtlIsRoundedUpToWholeMilliseconds() {
    assertThat(Expiry.after(Duration.ofNanos(1_000_001))).isEqualTo(new TimeToLive(2));
  }

  @Test
  void aLeaseLimitErrorReportsTheCountAndTheLimit() {
    assertThat(refusal(Code.LEASE_FULL, 1000, 1000))
        .isInstanceOf(LimitExceededException.class)
        .hasMessage(
            "number of keys of the lease has reached the limit of 1000. Use another lease. [NOT_APPLIED]");
    assertThat(refusal(Code.TOO_MANY_LEASES, 10_000, 10_000))
        .isInstanceOf(OverloadedException.class)
        .hasMessageContaining("for this principal: 10000, limit 10000");
  }

  private static KvException refusal(Code code, long actual, long limit) {
    OperationRefusal refusal =
        OperationRefusal.newBuilder().setCode(code).setActual(actual).setLimit(limit).build();
    return KvException.of("expire", RefusalFailures.failure(refusal), null);
  }

  @Test
  void aWriteWithAnExpiredLeaseFails() {
    Lease lease = client.lease(Duration.ofSeconds(30));
    client.put("member/1", "x", lease);
    cluster.state().advance(Duration.ofSeconds(30));
    assertThat(client.get("member/1").found()).isFalse();
    assertThat(failure(client.async().put("member/1", "x", lease), LeaseEndedException.class))
        .hasMessageStartingWith("put: the lease has expired, was closed, or belongs to another");
    assertThat(client.get("member/1").found()).isFalse();
  }

  @Test
  void aPutThatKeepsTheExpiryLeavesTheTtlUnchangedAndTakesTwoResultPositions() {
    client.put("token", "x", MINUTE);
    cluster.state().advance(Duration.ofSeconds(20));
    assertThat(client.put("token", "y", Expiry.keep()).applied()).isTrue();
    assertThat(client.put("token", "no", Expiry.keep(), If.absent()).applied()).isFalse();
    TransactionResult result =
        client.commit(
            new Transaction().get("token").put("token", "abc", Expiry.keep()).get("token"));
    assertThat(result.value(0).valueAsString()).isEqualTo("y");
    assertThat(List.of(result.number(1), result.number(2))).containsExactly(3L, 1L);
    assertThat(result.value(3).valueAsString()).isEqualTo("abc");
    assertThat(client.get("token").expiresAfter()).contains(Duration.ofSeconds(40));
    assertThatThrownBy(() -> client.expire("token", Expiry.keep()))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
