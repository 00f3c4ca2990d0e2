package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.Limits;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests deletes, increments and multi-key reads over real gRPC. */
@Timeout(60)
class OperationsTest {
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
  void aDeleteReportsWhetherTheKeyExisted() {
    long put = client.put("a", "1").version();
    DeleteResult deleted = client.delete("a");
    assertThat(deleted.applied()).isTrue();
    assertThat(deleted.version()).isGreaterThan(put);
    assertThat(client.get("a").found()).isFalse();
    assertThat(client.delete("a")).isEqualTo(new DeleteResult(false, 0));

    client.put("b", "1");
    assertThat(result(async.delete("b")).applied()).isTrue();
    assertThat(result(async.delete("b".getBytes(StandardCharsets.UTF_8))))
        .isEqualTo(new DeleteResult(false, 0));
  }

  @Test
  void anIncrementCountsAMissingKeyAsZero() {
    assertThat(client.increment("n", 5)).isEqualTo(5);
    assertThat(result(async.increment("n", -7))).isEqualTo(-2);
    assertThat(client.get("n").valueAsString()).isEqualTo("-2");
  }

  @Test
  void anIncrementOfANonNumericValueFailsAndReportsItsLength() {
    client.put("n", "three\napples");
    assertThatThrownBy(() -> client.increment("n", 1))
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.outcome()).isEqualTo(Outcome.NOT_APPLIED))
        .hasMessageContaining(
            "increment: the stored value (12 bytes) is not a 64-bit decimal integer");
    assertThat(client.get("n").valueAsString()).isEqualTo("three\napples");
  }

  @Test
  void anIncrementThatOverflowsFailsAndReportsTheDelta() {
    client.put("n", Long.toString(Long.MAX_VALUE));
    assertThat(failure(async.increment("n", 2), RefusedException.class))
        .hasMessageContaining("increment: adding 2 would overflow a 64-bit integer");
    assertThat(client.increment("n", -1)).isEqualTo(Long.MAX_VALUE - 1);
  }

  @Test
  void aRangeIsDeletedHoweverManyKeysItHas() {
    int keys = Limits.MAX_DELETED_KEYS + 1;
    client.put("a", "stays");
    client.put("user0", "stays");
    fill("user/", keys);
    assertThat(client.deleteRange(KeyRange.prefix("user/"))).isEqualTo(keys);
    assertThat(client.count(KeyRange.all())).isEqualTo(2);

    fill("user/", keys);
    assertThat(result(async.deleteRange(KeyRange.prefix("user/")))).isEqualTo(keys);
    assertThat(result(async.count(KeyRange.all()))).isEqualTo(2);
    assertThat(client.deleteRange(KeyRange.prefix("user/"))).isZero();
  }

  private void fill(String prefix, int keys) {
    List<CompletableFuture<PutResult>> puts = new ArrayList<>();
    for (int i = 0; i < keys; i++) {
      puts.add(async.put(prefix + i, ""));
    }
    puts.forEach(Harness::result);
  }

  @Test
  void severalKeysAreReadInTheOrderOfTheCall() {
    client.put("a", "1");
    client.put("b", "2");
    List<GetResult> found = client.getAll("b", "missing", "a", "b");
    assertThat(found).extracting(GetResult::valueAsString).containsExactly("2", "", "1", "2");
    assertThat(found).extracting(GetResult::found).containsExactly(true, false, true, true);
    assertThat(result(async.getAll(List.of("a", "b"))))
        .extracting(GetResult::valueAsString)
        .containsExactly("1", "2");
    assertThat(result(async.getAll(List.of()))).isEmpty();
  }

  @Test
  void aListOfBinaryKeysIsReadInTheOrderOfTheCall() {
    byte[] stored = {-1, 0};
    byte[] missing = {-2, 0};
    client.put(stored, new byte[] {'x'});
    assertThat(client.getAllBinary(List.of(missing, stored)))
        .extracting(GetResult::valueAsString)
        .containsExactly("", "x");
    assertThat(result(async.getAllBinary(List.of(stored, missing))))
        .extracting(GetResult::found)
        .containsExactly(true, false);
  }

  @Test
  void aBinaryValueIsStoredUnchangedUnderATextKey() {
    client.put("a", new byte[] {-1});
    client.append("a", new byte[] {0});
    result(async.append("a", new byte[] {-2}));
    assertThat(client.put("a", new byte[] {1}, If.absent()).applied()).isFalse();
    assertThat(result(async.put("a", new byte[] {1}, If.absent())).applied()).isFalse();
    assertThat(client.append("a", new byte[] {1}, If.absent()).applied()).isFalse();
    assertThat(result(async.append("a", new byte[] {1}, If.absent())).applied()).isFalse();
    assertThat(client.get("a").value()).isEqualTo(new byte[] {-1, 0, -2});
  }

  @Test
  void aBinaryValueUnderATextKeyCanHaveAnExpiry() {
    byte[] value = {-1, 0};
    Expiry hour = Expiry.after(Duration.ofHours(1));
    client.put("a", value, hour);
    result(async.put("b", value, hour));
    for (GetResult found : client.getAll("a", "b")) {
      assertThat(found.value()).isEqualTo(value);
      assertThat(found.expiresAfter()).isPresent();
    }
  }

  /** The values don't fit in one reply. */
  @Test
  void severalLargeValuesCanBeReadInOneCall() {
    byte[] large = new byte[Limits.MAX_VALUE_BYTES];
    client.put(new byte[] {1}, large);
    client.put(new byte[] {2}, large);
    assertThat(client.getAll(new byte[] {1}, new byte[] {2}, new byte[] {1}))
        .hasSize(3)
        .allSatisfy(found -> assertThat(found.value()).isEqualTo(large));
  }

  @Test
  void theLargestValueUnderTheLongestKeyFitsIntoEachKindOfWrite() {
    byte[] key = new byte[Limits.MAX_KEY_BYTES];
    byte[] value = new byte[Limits.MAX_VALUE_BYTES];
    PutResult first = client.put(key, value);
    assertThat(first.applied()).isTrue();
    long version = client.put(key, value, If.version(first.version())).version();
    If[] all = {
      If.exists(), If.version(version), If.notVersion(first.version()), If.length(value.length)
    };
    Expiry soon = Expiry.after(Duration.ofHours(1));
    assertThat(client.put(key, value, soon, all).applied()).isTrue();
    assertThat(client.delete(key, If.length(value.length)).applied()).isTrue();
    assertThat(client.append(key, value, If.absent(), If.length(0)).length())
        .isEqualTo(value.length);
    assertThat(client.commit(new Transaction().when(key, If.exists()).put(key, value, soon)))
        .returns(true, TransactionResult::applied);
    assertThat(client.delete(key, If.value(value)).applied()).isTrue();
  }

  @Test
  void aGetOfTooManyKeysFailsBeforeItIsSent() {
    List<String> keys = Collections.nCopies(Limits.MAX_BATCH_OPERATIONS, "k");
    assertThat(client.getAll(keys)).hasSize(1024);
    assertThatThrownBy(() -> client.getAll(Collections.nCopies(1025, "k")))
        .isInstanceOf(LimitExceededException.class)
        .hasMessageContaining("keys to read must be at most 1024, got 1025");
    String longKey = "k".repeat(Limits.MAX_KEY_BYTES);
    assertThat(failure(async.getAll(Collections.nCopies(300, longKey)), KvException.class))
        .hasMessageContaining("must be at most 1114112, got 1228800");
  }

  @Test
  void aGetOfSeveralKeysFailsIfOneOfThemIsForbidden() {
    client.put("a", "1");
    cluster.state().forbid("secret/");
    CompletableFuture<List<GetResult>> denied = async.getAll("a", "secret/1", "secret/2", "a");
    CompletableFuture<List<GetResult>> allowed = async.getAll("a", "b");
    assertThat(failure(denied, AccessDeniedException.class).outcome())
        .isEqualTo(Outcome.NOT_APPLIED);
    assertThat(result(allowed)).extracting(GetResult::valueAsString).containsExactly("1", "");
  }

  /** With a limit of one pending call, a leaked slot would make the next call fail. */
  @Test
  void everyKindOfCallReleasesItsPendingCallSlot() {
    try (KvClient narrow =
        KvClient.builder().endpoints(cluster.endpoints()).maxPendingOperations(1).build()) {
      narrow.put("text", "x");
      cluster.state().forbid("secret/");
      for (int i = 0; i < 3; i++) {
        assertThat(narrow.put("text", "y", If.absent()).applied()).isFalse();
        assertThat(narrow.deleteRange(KeyRange.prefix("none/"))).isZero();
        assertThat(narrow.commit(new Transaction().get("text")).applied()).isTrue();
        assertThat(narrow.getAll("text", "none")).hasSize(2);
        assertThat(narrow.count(KeyRange.all())).isEqualTo(1);
        assertThatThrownBy(() -> narrow.increment("text", 1)).isInstanceOf(RefusedException.class);
        assertThatThrownBy(() -> narrow.getAll("secret/1", "text"))
            .isInstanceOf(AccessDeniedException.class);
        assertThatThrownBy(() -> narrow.delete("secret/1", If.exists()))
            .isInstanceOf(AccessDeniedException.class);
      }
    }
  }
}
