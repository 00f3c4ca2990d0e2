package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests transactions over real gRPC. */
@Timeout(30)
class TransactionTest {
  private final FakeCluster cluster = new FakeCluster(1);
  private final KvClient client =
      KvClient.builder().endpoints(cluster.endpoints()).tuning(Harness.LONG_TIMEOUTS).build();

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  /** Moves an apple to the cart if the stock key exists and the cart still has this version. */
  private static Transaction takeApple(long cart) {
    return new Transaction()
        .when("stock/apples", If.exists())
        .when("cart/9", If.version(cart))
        .increment("stock/apples", -1)
        .append("cart/9", "apple;")
        .get("cart/9")
        .otherwise()
        .get("stock/apples")
        .get("cart/9");
  }

  @Test
  void aTransactionExecutesItsMainBranchIfAllConditionsHold() {
    client.put("stock/apples", "3");
    TransactionResult taken = client.commit(takeApple(0));
    assertThat(taken.applied()).isTrue();
    assertThat(taken.number(0)).isEqualTo(2);
    assertThat(taken.number(1)).isEqualTo(6);
    assertThat(taken.value(2).valueAsString()).isEqualTo("apple;");
    assertThat(client.getAll("stock/apples", "cart/9"))
        .extracting(GetResult::version)
        .containsExactly(taken.version(), taken.version());
  }

  @Test
  void aTransactionExecutesItsOtherwiseBranchIfAConditionFails() {
    client.put("stock/apples", "3");
    client.put("cart/9", "pear;");
    TransactionResult refused = result(client.async().commit(takeApple(0)));
    assertThat(refused.applied()).isFalse();
    assertThat(refused.value(0).valueAsString()).isEqualTo("3");
    assertThat(refused.value(1).valueAsString()).isEqualTo("pear;");
    assertThat(refused.number(1)).isEqualTo(refused.value(1).version());
    assertThatThrownBy(() -> refused.value(2)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> refused.number(2)).isInstanceOf(IndexOutOfBoundsException.class);
    assertThat(client.get("stock/apples").valueAsString()).isEqualTo("3");

    // A retry with the version that the failed transaction read succeeds.
    assertThat(client.commit(takeApple(refused.value(1).version())).applied()).isTrue();
  }

  @Test
  void aTransactionWithAFailingOperationChangesNothing() {
    client.put("text", "x");
    Transaction transaction =
        new Transaction().put("a", "1").delete("text").put("text", "y").increment("text", 1);
    assertThat(failure(client.async().commit(transaction), RefusedException.class))
        .hasMessageContaining(
            "transaction: the stored value (1 bytes) is not a 64-bit decimal integer");
    assertThat(client.get("a").found()).isFalse();
    assertThat(client.get("text").valueAsString()).isEqualTo("x");
  }

  @Test
  void eachOperationOfATransactionSeesTheEffectsOfEarlierOnes() {
    client.put("user/1", "a");
    client.put("user/2", "b");
    TransactionResult moved =
        client.commit(
            new Transaction()
                .deleteRange(KeyRange.prefix("user/"))
                .delete("user/1")
                .put("user/3", "c")
                .delete("user/3")
                .get("user/1"));
    assertThat(moved.number(0)).isEqualTo(2);
    assertThat(moved.number(1)).isZero();
    assertThat(moved.number(2)).isEqualTo(1);
    assertThat(moved.number(3)).isEqualTo(1);
    assertThat(moved.value(4).found()).isFalse();
    assertThatThrownBy(() -> moved.value(3))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("operation 3 is not a get");
  }

  @Test
  void aConditionMayBeAddedAfterTheOperationsThatItGuards() {
    Transaction once = new Transaction().put("a", "1").when("a", If.absent()).put("b", "1");
    assertThat(client.commit(once).applied()).isTrue();
    assertThat(client.commit(once.when("b", If.exists())).applied()).isFalse();
  }

  @Test
  void aConditionOrASecondOtherwiseAfterOtherwiseIsRejected() {
    Transaction begun = new Transaction().put("a", "1").otherwise();
    assertThatThrownBy(() -> begun.when("a", If.exists()))
        .isInstanceOf(IllegalStateException.class)
        .hasMessage("conditions must be added before otherwise()");
    assertThatThrownBy(begun::otherwise).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void aTransactionWithTooManyOperationsFailsBeforeItIsSent() {
    Transaction large = new Transaction().when("k", If.absent());
    for (int i = 0; i < 8191; i++) {
      large.append("k", "x");
    }
    assertThat(client.commit(large).number(8190)).isEqualTo(8191);
    large.otherwise().get("k");
    assertThatThrownBy(() -> client.commit(large))
        .isInstanceOf(LimitExceededException.class)
        .hasMessageContaining("conditions and operations must be at most 8192, got 8193");
  }
}
