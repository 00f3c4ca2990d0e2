package io.ratiskv.recipes;

import static io.ratiskv.recipes.Background.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.ClientClosedException;
import io.ratiskv.client.Codec;
import io.ratiskv.client.DecodingException;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.OpenTx;
import io.ratiskv.client.Resolution;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Tx;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests the ordered log on one server. The chaos runs try it under faults. */
@Slow
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class KvLogTest {
  private OneServer server;
  private KvClient kv;
  private KvLog<String> log;

  @BeforeAll
  void startServer(@TempDir Path directory) throws IOException {
    ServiceLimits limits = ServiceLimits.DEFAULT.toBuilder().dataBytes(8 << 20).build();
    server = new OneServer(directory, config -> config.limits(limits));
    kv = server.client().build();
    log = logOf(kv);
  }

  @BeforeEach
  void emptyTheStore() {
    kv.deleteRange(KeyRange.all());
  }

  @AfterAll
  void stopServer() throws IOException {
    kv.close();
    server.close();
  }

  private static KvLog<String> logOf(KvClient client) {
    return new KvLog<>(client, "events", Codec.strings());
  }

  private List<String> valuesAfter(long position) {
    return log.read(position, 10_000).stream().map(KvLog.Item::value).toList();
  }

  /** Starts a consumer that copies each value to the end of the key {@code copy}. */
  private static Background<?> copy(KvLog<String> from) {
    return Background.start(() -> {
      from.consume("copy", 3, (tx, items) -> items.forEach(it -> tx.append("copy", it.value())));
      return null;
    });
  }

  private static void stop(Background<?> reader) {
    reader.interrupt();
    assertThatThrownBy(reader::result).hasCauseInstanceOf(InterruptedException.class);
  }

  @Test
  void itemsAreInCommitOrderAndThoseOfOneTransactionInCallOrder() {
    assertThat(log.last()).isZero();
    long first;
    try (OpenTx slow = kv.begin()) {
      log.append(slow, "d");
      log.append(slow, "e");
      first = log.append("a");
      kv.commit(log.append(log.append(new Transaction(), "b"), "c"));
      slow.commit();
    }

    assertThat(valuesAfter(0)).containsExactly("a", "b", "c", "d", "e");
    assertThat(log.read(first, 2)).map(KvLog.Item::value).containsExactly("b", "c");
    assertThat(log.read(log.last(), 1)).isEmpty();
    assertThat(kv.get("events#log/%019d".formatted(first)).valueAsString()).isEqualTo("a");
  }

  @Test
  void concurrentAppendsCauseNoRetryAndAFollowerSeesEachOnceInOrder() throws Exception {
    List<String> followed = new CopyOnWriteArrayList<>();
    Background<?> follower =
        Background.start(() -> {
          log.follow(0, item -> followed.add(item.value()));
          return null;
        });
    AtomicInteger attempts = new AtomicInteger();
    List<Background<?>> appenders = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      String own = "own/" + i;
      appenders.add(
          Background.start(() ->
              kv.transact(tx -> {
                attempts.incrementAndGet();
                tx.put(own, tx.get(own).valueAsString("new"));
                log.append(tx, own);
                return own;
              })));
    }
    for (Background<?> appender : appenders) {
      appender.result();
    }

    eventually(() -> followed.size() >= 40);
    stop(follower);
    assertThat(attempts).hasValue(40);
    assertThat(followed).isEqualTo(valuesAfter(0)).doesNotHaveDuplicates();
  }

  @Test
  void anAttemptThatHasAppendedCannotReadTheLogButEverythingElse() {
    String item = "events#log/%019d".formatted(log.append("a"));
    List<Consumer<Tx>> reads =
        List.of(
            tx -> tx.get("events#log/"),
            tx -> tx.get(item),
            tx -> tx.count(KeyRange.of(item, "events#trimmed")),
            tx -> tx.scan(KeyRange.all()));
    for (Consumer<Tx> read : reads) {
      try (OpenTx tx = kv.begin()) {
        read.accept(tx);
        log.append(tx, "never");
        assertThatIllegalStateException()
            .isThrownBy(() -> read.accept(tx))
            .withMessageContainingAll("events#log/", "Read before the append");
        assertThat(tx.get("events#trimmed").found()).isFalse();
        assertThat(tx.scan(KeyRange.prefix("events#consumer/"))).isEmpty();
      }
    }
  }

  @Test
  void aLaterWriteOfTheCounterDoesNotDropAnAppendOfTheSameAttempt() {
    kv.transact(tx -> {
      log.append(tx, "kept");
      tx.delete("events#log/");
      return null;
    });

    assertThat(valuesAfter(0)).containsExactly("kept");
  }

  @Test
  void anAppendCanBeResolved() {
    var append = kv.async().commit(log.append(new Transaction(), "a"));
    append.join();

    assertThat(kv.resolve(append.requestId().orElseThrow())).isInstanceOf(Resolution.Applied.class);
  }

  @Test
  void twoProcessesOfOneConsumerHandleEachItemOnceAndAClosedClientEndsOne() throws Exception {
    Background<?> second = copy(log);
    Background<?> first;
    try (KvClient other = server.client().build()) {
      first = copy(logOf(other));
      IntStream.range(0, 50).forEach(i -> log.append(i + " "));
    }
    assertThatThrownBy(first::result).hasCauseInstanceOf(ClientClosedException.class);
    long last = log.append("end");

    eventually(() -> log.position("copy") == last);
    stop(second);
    assertThat(kv.get("copy").valueAsString()).isEqualTo(String.join("", valuesAfter(0)));
  }

  @Test
  void aHandlerThatThrowsCommitsNeitherItsWritesNorThePosition() {
    long good = log.append("1");
    log.append("no number");
    KvLog<Long> numbers = new KvLog<>(kv, "events", Codec.longs());

    assertThatThrownBy(() ->
            numbers.consume(
                "sum",
                1,
                (tx, items) -> {
                  tx.increment("calls", 1);
                  tx.increment("sum", items.getFirst().value());
                }))
        .isInstanceOf(DecodingException.class);

    assertThat(log.position("sum")).isEqualTo(good);
    assertThat(kv.get("calls").valueAsString()).isEqualTo("1");
  }

  @Test
  void aReaderBehindATrimFailsUntilItSeeksPastIt() throws Exception {
    long a = log.append("a");
    long b = log.append("b");
    kv.put("raises the version", "");
    long c = log.append("c");

    log.trim(c - 1);
    log.trim(a);

    assertThat(log.trimmed()).isEqualTo(b);
    assertThat(kv.count(KeyRange.prefix("events#log/0"))).isEqualTo(1);
    assertThatIllegalStateException().isThrownBy(() -> log.read(a, 1));
    assertThatThrownBy(copy(log)::result).hasMessageContaining("trimmed through " + b);
    log.seek("copy", log.trimmed());
    Background<?> consumer = copy(log);
    eventually(() -> log.position("copy") == c);
    stop(consumer);
    assertThat(kv.get("copy").valueAsString()).isEqualTo("c");
  }

  @Test
  void aFullStoreRejectsAppendsAndCanBeReadInPagesAndTrimmed() {
    for (int size : new int[] {1_000_000, 50_000, 2_000, 0}) {
      assertThatThrownBy(() -> IntStream.range(0, 100).forEach(_ -> log.append("x".repeat(size))))
          .isInstanceOf(LimitExceededException.class);
    }
    long last = log.last();
    assertThat(log.read(0, 100)).as("the items that reach 4 MiB").hasSize(5);

    log.trim(Long.MAX_VALUE);

    assertThat(log.trimmed()).isEqualTo(last);
    assertThat(log.append("fits")).isGreaterThan(last);
    assertThat(valuesAfter(last)).containsExactly("fits");
  }

  @Test
  void aNegativePositionALimitOfZeroAndALongNameAreRejected() {
    assertThatIllegalArgumentException().isThrownBy(() -> log.read(-1, 1));
    assertThatIllegalArgumentException().isThrownBy(() -> log.read(0, 0));
    assertThatIllegalArgumentException().isThrownBy(() -> log.seek("copy", -1));
    assertThatThrownBy(() -> new KvLog<>(kv, "n".repeat(4073), Codec.strings()).append(""))
        .isInstanceOf(LimitExceededException.class)
        .hasMessageContaining("counter");
  }
}
