package io.ratiskv.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.v1.Operation;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which writes in {@link Tx#outside} count as a conflict with itself. */
class PlainWritesTest {
  @AutoClose private final FakeCluster cluster = new FakeCluster(1);
  @AutoClose private final KvClient kv = client();
  @AutoClose private final KvClient rival = client();
  private int attempts;

  private KvClient client() {
    return KvClient.builder().endpoints(cluster.endpoints()).timeout(Duration.ofMinutes(1)).build();
  }

  /** Runs a function, and then writes in its transaction. */
  private void run(Consumer<Tx> function) {
    kv.transact(tx -> {
      assertThat(++attempts).isLessThan(10);
      tx.outside(() -> function.accept(tx));
      tx.put("result", "");
      return null;
    });
  }

  @Test
  void aWriteThatWasNotAppliedMayBeSentInEachAttempt() {
    kv.put("stock", "20");
    kv.put("name", "pears");
    run(tx -> {
      tx.getAll("stock", "name", "price");
      kv.put("stock", "100", If.atMost(0));
      assertThatThrownBy(() -> kv.increment("name", 1)).isInstanceOf(RefusedException.class);
      if (attempts < 5) {
        rival.increment("price", 1);
      }
    });
    assertThat(attempts).isEqualTo(5);
  }

  @Test
  void aRefillMayBeAppliedWheneverOthersHaveEmptiedTheStock() {
    run(tx -> {
      tx.get("stock");
      kv.put("stock", "100", If.absent());
      kv.put("stock", "100", If.atMost(0));
      if (attempts < 5) {
        rival.put("stock", "0");
      }
    });
    assertThat(attempts).isEqualTo(6);
  }

  @Test
  void aDefaultThatAnotherClientHasDeletedMayBeCreatedAgain() {
    KvMap<String, String> map = KvMap.of(kv, "map/", Codec.strings(), Codec.strings());
    run(tx -> {
      tx.getAll("map/default", "price");
      map.putIfAbsent("default", "");
      if (attempts == 1) {
        rival.commit(new Transaction().delete("map/default").put("price", "6"));
      }
    });
    assertThat(attempts).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachAttemptMayDeleteAKeyThatAnotherClientHasMadeOutdated(boolean isConditional) {
    kv.put("holds/0", "outdated");
    run(tx -> {
      for (Entry hold : tx.scan(KeyRange.prefix("holds/"))) {
        If[] conditions = isConditional ? new If[] {If.version(hold.version())} : new If[0];
        kv.delete(hold.key(), conditions);
      }
      if (attempts < 4) {
        rival.put("holds/" + attempts, "outdated");
      }
    });
    assertThat(attempts).isEqualTo(5);
  }

  @Test
  void conditionalDeletesDoNotDrainAScannedRange() {
    for (int i = 0; i < 4; i++) {
      kv.put("jobs/" + i, "");
    }
    assertRejected(tx ->
        tx.scan(Scan.of(KeyRange.prefix("jobs/")).limit(1))
            .forEach(job -> kv.delete(job.key(), If.version(job.version()))));
    assertThat(kv.count(KeyRange.prefix("jobs/"))).isEqualTo(3);
  }

  @Test
  void conditionalPutsDoNotFillAScannedRange() {
    assertRejected(
        tx -> kv.put("lines/" + tx.scan(KeyRange.prefix("lines/")).size(), "", If.absent()));
    assertThat(kv.count(KeyRange.prefix("lines/"))).isOne();
  }

  @ParameterizedTest
  @ValueSource(strings = {"version", "value", "exists", "atLeast", "otherwise"})
  void aWriteWhoseConditionHoldsInWhatWasReadIsAppliedOnce(String guard) {
    kv.put("stock", "20");
    assertRejected(tx -> {
      GetResult read = tx.get("stock");
      Transaction sale = new Transaction();
      switch (guard) {
        case "version" -> sale.when("stock", If.version(read.version()));
        case "value" -> sale.when("stock", If.value(read.value()));
        case "exists" -> sale.when("stock", If.exists());
        case "atLeast" -> sale.when("stock", If.atLeast(1));
        default -> sale.when("stock", If.absent()).otherwise();
      }
      kv.commit(sale.increment("stock", -1));
    });
    assertThat(kv.get("stock").valueAsString()).isEqualTo("19");
  }

  @Test
  void aSaleIsNotRepeatedAfterAnotherClientsSale() {
    kv.put("stock", "20");
    assertRejected(tx -> {
      GetResult read = tx.get("stock");
      long left = Long.parseLong(read.valueAsString());
      kv.put("stock", Long.toString(left - 1), If.version(read.version()));
      rival.increment("stock", -1);
    });
    assertThat(kv.get("stock").valueAsString()).isEqualTo("18");
  }

  @Test
  void aWriteThatAnUnreadKeyAllowsOnlyOnceMayBeSentAgain() {
    run(tx -> {
      tx.get("stock");
      kv.commit(new Transaction().when("done", If.absent()).put("done", "").increment("stock", 5));
    });
    assertThat(kv.get("stock").valueAsString()).isEqualTo("5");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWriteThatAnUnreadKeyAllowsAgainIsAppliedOnce(boolean isAsync) {
    kv.put("stock", "20");
    Transaction sale = new Transaction().when("closed", If.absent()).increment("stock", -1);
    assertRejected(tx -> {
      tx.get("stock");
      if (isAsync) {
        var _ = kv.async().commit(sale);
      } else {
        kv.commit(sale);
      }
    });
    assertThat(kv.get("stock").valueAsString()).isEqualTo("19");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPendingWriteWhoseConditionFailsDoesNotHideTheNextWrite(boolean isAbandoned) {
    kv.put("stock", "20");
    Transaction refill = new Transaction().when("refill", If.exists()).put("stock", "1000");
    assertRejected(tx -> {
      tx.get("stock");
      var pending = kv.async().commit(refill);
      if (isAbandoned) {
        pending.complete(null);
      }
      kv.increment("stock", -1);
    });
    assertThat(kv.get("stock").valueAsString()).isEqualTo("19");
  }

  @Test
  void aBranchThatDependsOnAnUnreadKeyDoesNotCountAgainstALaterWrite() {
    Transaction create =
        new Transaction().when("done", If.exists()).otherwise().put("state", "new");
    run(tx -> {
      GetResult state = tx.get("state");
      if (!state.found()) {
        kv.commit(create);
      } else if (state.valueAsString().equals("new")) {
        kv.put("state", "ready");
      }
    });
    assertThat(attempts).isEqualTo(3);
  }

  @Test
  void aSaleInBothBranchesIsAppliedOnce() {
    kv.put("stock", "50");
    Transaction sale =
        new Transaction()
            .when("stock", If.atLeast(100))
            .increment("stock", -10)
            .otherwise()
            .increment("stock", -1);
    assertRejected(tx -> {
      tx.get("stock");
      kv.commit(sale);
    });
    assertThat(kv.get("stock").valueAsString()).isEqualTo("49");
  }

  @Test
  void aSaleInTheSecondBranchOfARefillIsNotRepeatedAfterAnotherClientsSale() {
    kv.put("stock", "50");
    Transaction sale =
        new Transaction()
            .when("stock", If.atMost(0))
            .put("stock", "10")
            .otherwise()
            .increment("stock", -1);
    assertRejected(tx -> {
      tx.get("stock");
      kv.commit(sale);
      rival.increment("stock", -5);
    });
    assertThat(kv.get("stock").valueAsString()).isEqualTo("44");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aChargeIsNotRepeatedWhenTheKeyBesideItWasReplacedOrDeleted(boolean isDeleted) {
    kv.put("state", "new");
    Transaction start =
        new Transaction()
            .when("closed", If.absent())
            .put("state", "running")
            .increment("charged", 1);
    assertRejected(tx -> {
      tx.get("state");
      kv.commit(start);
      if (isDeleted) {
        kv.delete("state");
      } else {
        rival.put("state", "paused");
      }
    });
    assertThat(kv.get("charged").valueAsString()).isEqualTo("1");
  }

  @Test
  void aChargeInTheSecondBranchIsNotRepeatedWhenTheKeyBesideItWasDeleted() {
    kv.put("state", "new");
    Transaction start =
        new Transaction()
            .when("free", If.exists())
            .put("state", "running")
            .otherwise()
            .put("state", "running")
            .increment("charged", 1);
    assertRejected(tx -> {
      tx.get("state");
      kv.commit(start);
      kv.delete("state");
    });
    assertThat(kv.get("charged").valueAsString()).isEqualTo("1");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 3})
  void aFunctionDoesNotRestoreWhatItHasReplacedItself(int skippedWrites) {
    kv.put("state", "new");
    assertRejected(tx -> {
      tx.get("state");
      kv.put("state", "running", If.exists());
      kv.put("state", "done");
      for (int i = 0; i < skippedWrites; i++) {
        kv.commit(new Transaction().when("reset", If.exists()).put("state", "new"));
      }
    });
    assertThat(kv.get("state").valueAsString()).isEqualTo("done");
  }

  @Test
  void aStockMayBeToppedUpInTheSecondBranchUntilItIsLargeEnough() {
    Transaction topUp =
        new Transaction().when("stock", If.atLeast(10)).otherwise().increment("stock", 5);
    run(tx -> {
      tx.get("stock");
      kv.commit(topUp);
    });
    assertThat(kv.get("stock").valueAsString()).isEqualTo("10");
  }

  @Test
  void aWriteThatOnlyAnotherClientHasAllowedDoesNotCountAgainstALaterWrite() {
    kv.put("state", "old");
    run(tx -> {
      String state = tx.get("state").valueAsString();
      if (attempts == 1) {
        rival.delete("state");
      }
      kv.put("state", "new", If.absent());
      if (state.equals("new")) {
        kv.put("state", "ready");
      }
    });
    assertThat(kv.get("state").valueAsString()).isEqualTo("ready");
  }

  @Test
  void aMapMayCreateADefaultAgainThatAnotherClientDeletesAfterTheRead() {
    KvMap<String, String> map = KvMap.of(kv, "map/", Codec.strings(), Codec.strings());
    run(tx -> {
      tx.get("map/default");
      if (attempts == 2) {
        rival.delete("map/default");
      }
      map.computeIfAbsent("default", key -> "");
    });
    assertThat(attempts).isEqualTo(3);
  }

  @Test
  void anAsynchronousWriteCountsBeforeItsFutureHasCompleted() throws Exception {
    kv.put("stock", "20");
    ExecutorService callbacks = Executors.newSingleThreadExecutor();
    try (KvClient busy =
        KvClient.builder().endpoints(cluster.endpoints()).callbackExecutor(callbacks).build()) {
      Transaction sale = new Transaction().when("closed", If.absent()).increment("stock", -1);
      Function<Tx, GetResult> slip =
          tx -> {
            GetResult stock = tx.get("stock");
            var _ = tx.outside(() -> busy.async().commit(sale));
            tx.put("result", "");
            return stock;
          };

      assertThatThrownBy(callbacks.submit(() -> busy.transact(slip))::get)
          .hasCauseInstanceOf(IllegalStateException.class);
    } finally {
      callbacks.shutdown();
    }
    assertThat(kv.get("stock").valueAsString()).isEqualTo("19");
  }

  @Test
  void theOtherBranchOfARepeatedWriteIsExecutedAndReported() {
    Transaction once =
        new Transaction()
            .when("done", If.absent())
            .put("done", "")
            .increment("stock", 5)
            .otherwise()
            .increment("skipped", 1);
    run(tx -> {
      tx.get("stock");
      assertThat(kv.commit(once).applied()).isEqualTo(attempts == 1);
    });
    assertThat(kv.get("skipped").valueAsString()).isEqualTo("1");
  }

  @Test
  void anAttemptDoesNotKeepEveryWriteOfAPipeline() {
    Operation put = OperationFactory.put("log".getBytes(UTF_8), new byte[0]);
    run(tx -> {
      tx.get("log");
      TxRunner attempt = kv.async().calls().running().get(Thread.currentThread());
      attempt.beforePlainWrite(put, /* isMapUpdate= */ false).executed(/* held= */ true, 1);
      PlainWrites.Sent sent = attempt.beforePlainWrite(put, /* isMapUpdate= */ false);
      var second = new WeakReference<>(sent);
      // Each response arrives only after the next write was sent.
      for (int version = 2; version < 6; version++) {
        PlainWrites.Sent previous = sent;
        sent = attempt.beforePlainWrite(put, /* isMapUpdate= */ false);
        previous.executed(/* held= */ true, version);
      }
      await()
          .until(() -> {
            System.gc();
            return second.get() == null;
          });
    });
  }

  private void assertRejected(Consumer<Tx> slip) {
    assertThatIllegalStateException()
        .isThrownBy(() -> run(slip))
        .withMessageContainingAll("conflicts with itself", "tx.map");
    assertThat(kv.get("result").found()).isFalse();
  }
}
