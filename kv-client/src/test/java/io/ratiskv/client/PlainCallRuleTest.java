package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ratiskv.protocol.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class PlainCallRuleTest {
  private static final String KEY = "stock/pears";
  private static final KeyRange RANGE = KeyRange.prefix("stock/");

  @AutoClose private final FakeCluster cluster = new FakeCluster(1);
  @AutoClose private final KvClient kv = client().strictTransactions(true).build();
  private final KvMap<String, Long> stock = KvMap.of(kv, "stock/", Codec.strings(), Codec.longs());

  private KvClientBuilder client() {
    return KvClient.builder().endpoints(cluster.endpoints()).timeout(Duration.ofMinutes(1));
  }

  @BeforeEach
  void fillStock() {
    stock.set("pears", 5L);
  }

  private void run(Consumer<Tx> function) {
    kv.transact(
        tx -> {
          function.accept(tx);
          return null;
        });
  }

  private void assertStopped(Consumer<Tx> function) {
    assertThatIllegalStateException()
        .isThrownBy(() -> run(function))
        .withMessageContainingAll("stock/", "tx.outside");
    assertThat(stock).containsExactly(Map.entry("pears", 5L));
  }

  private List<Supplier<?>> plainReads() {
    return List.of(
        () -> kv.get(KEY),
        () -> kv.withTimeout(Duration.ofMinutes(2)).getAll("other", KEY),
        () -> kv.async().get(KEY).join(),
        () -> kv.scan(RANGE).toList(),
        this::scanAsynchronously,
        () -> kv.stale().scan(Scan.of(RANGE), entry -> {}),
        () -> kv.commit(new Transaction().get(KEY)),
        () -> kv.commit(new Transaction().select(KeySelector.prefix("stock/"))),
        () -> kv.read(view -> view.get(KEY)),
        () -> kv.read(view -> view.scan(RANGE)),
        () -> stock.containsKey("pears"),
        () -> stock.computeIfAbsent("pears", item -> 0L),
        () -> stock.page(null, 1),
        () -> stock.select().first(),
        () -> stock.keySet().iterator().next());
  }

  private Entry scanAsynchronously() {
    CompletableFuture<Entry> first = new CompletableFuture<>();
    kv.async()
        .scan(RANGE)
        .subscribe(
            new Flow.Subscriber<>() {
              @Override
              public void onSubscribe(Flow.Subscription scan) {
                scan.request(Long.MAX_VALUE);
              }

              @Override
              public void onNext(Entry entry) {
                first.complete(entry);
              }

              @Override
              public void onError(Throwable failure) {
                first.completeExceptionally(failure);
              }

              @Override
              public void onComplete() {}
            });
    return Harness.result(first);
  }

  @Test
  void aKeyThatOnlyAPlainCallHasReadIsNeitherOverwrittenNorDeleted() {
    for (Supplier<?> read : plainReads()) {
      assertStopped(tx -> tx.put(KEY, read.get().toString()));
      assertStopped(
          tx -> {
            tx.delete(KEY);
            var unused = read.get();
          });
    }
    assertStopped(tx -> tx.map(stock).put("plums", stock.getOrDefault("plums", 0L) + 1));
  }

  @Test
  void aPlainReadIsAllowedIfItIsMarkedOrTheTransactionReadsOrOnlyAddsToTheKey() {
    for (Supplier<?> read : plainReads()) {
      run(
          tx -> {
            var unused = tx.outside(read);
            tx.put(KEY, "1");
          });
      run(
          tx -> {
            var unused = read.get();
            tx.put(KEY, tx.get(KEY).valueAsString() + "0");
          });
      run(
          tx -> {
            var unused = read.get();
            tx.increment(KEY, 1);
            tx.delete("stock/unseen");
          });
      assertThat(stock).containsEntry("pears", 11L);
    }
  }

  @Test
  void aCountReadsNoKey() {
    run(tx -> tx.put(KEY, stock.isEmpty() ? "" : "" + stock.select().limit(2).count()));
    assertThat(stock).containsEntry("pears", 1L);
  }

  @Test
  void aPlainWriteToWhatTheTransactionHasReadIsNotSent() {
    List<Runnable> writes =
        List.of(
            () -> kv.put(KEY, "1", If.exists()),
            () -> kv.put(KEY, "1", Expiry.keep()),
            () -> kv.append(KEY, "1"),
            () -> kv.async().increment(KEY, 1).join(),
            () -> kv.async().deleteRange(RANGE).join(),
            () -> kv.commit(new Transaction().when(KEY, If.absent()).otherwise().delete(KEY)),
            () -> stock.put("pears", 1L),
            () -> stock.putAll(Map.of("pears", 1L)),
            () -> stock.remove("pears"),
            () -> stock.replaceAll((item, left) -> 0L),
            stock::clear);
    for (Runnable write : writes) {
      assertStopped(
          tx -> {
            tx.get(KEY);
            write.run();
          });
      assertStopped(
          tx -> {
            tx.scan(RANGE);
            write.run();
          });
    }
    assertStopped(tx -> stock.set("plums", tx.count(RANGE)));
  }

  @Test
  void aFunctionThatCatchesTheViolationStillCannotCommit() {
    assertStopped(
        tx -> {
          tx.put("stock/plums", tx.get(KEY).value());
          assertThatIllegalStateException().isThrownBy(() -> kv.delete(KEY));
        });
  }

  @Test
  void aMarkedCallMayCreateADefaultOrFail() {
    kv.put("text", "a");
    run(
        tx -> {
          if (!tx.get("stock/plums").found()) {
            tx.outside(() -> stock.set("plums", 9L));
          }
          assertThatThrownBy(() -> tx.outside(() -> kv.increment("text", 1)))
              .isInstanceOf(RefusedException.class);
          tx.increment("stock/plums", 1);
        });
    assertThat(stock).containsEntry("plums", 10L);
  }

  @Test
  void theRuleAppliesAgainAfterAMarkedCallHasFailed() {
    assertStopped(
        tx -> {
          assertThatThrownBy(() -> tx.outside(() -> kv.increment(KEY, Long.MAX_VALUE)))
              .isInstanceOf(RefusedException.class);
          tx.put(KEY, kv.get(KEY).value());
        });
  }

  @Test
  void byDefaultEachFunctionWarnsOnceWithTheKeyAndTheStackAndStillWrites() {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    Logger logger = (Logger) LoggerFactory.getLogger(Tx.class);
    logger.addAppender(log);
    try (KvClient lenient = client().build()) {
      for (int i = 0; i < 2; i++) {
        lenient.transact(
            tx -> {
              tx.put(KEY, lenient.get(KEY).valueAsString() + "0");
              return null;
            });
        lenient.transact(tx -> lenient.increment(KEY, tx.count(RANGE)));
      }
    } finally {
      logger.detachAppender(log);
    }
    assertThat(stock).containsEntry("pears", 511L);
    assertThat(log.list)
        .hasSize(2)
        .allSatisfy(
            line -> {
              assertThat(line.getFormattedMessage()).contains(KEY);
              assertThat(line.getThrowableProxy().getStackTraceElementProxyArray())
                  .anyMatch(frame -> frame.toString().contains("lambda$byDefault"));
            });
  }

  @Test
  void aLongScanDisplacesItsOwnOldestKeysButNoGet() {
    PlainReads reads = new PlainReads();
    reads.addKeys(List.of(ByteString.copyFromUtf8(KEY)));
    for (int i = 0; i <= Limits.MAX_CHECKED_KEYS; i++) {
      reads.addEntry(new Entry(ByteString.copyFromUtf8("" + i), ByteString.EMPTY, 1));
    }
    assertThat(List.of(KEY, "0", "1"))
        .filteredOn(key -> reads.contains(ByteString.copyFromUtf8(key)))
        .containsExactly(KEY, "1");
  }

  @Test
  void onlyTheEndOfALongListIsExamined() {
    List<Entry> entries = new ArrayList<>();
    entries.add(null);
    for (int i = 0; i < Limits.MAX_CHECKED_KEYS; i++) {
      entries.add(new Entry(ByteString.copyFromUtf8("" + i), ByteString.EMPTY, 1));
    }
    PlainReads reads = new PlainReads();

    assertThat(reads.addEntries(entries)).isSameAs(entries);
    assertThat(entries.subList(1, entries.size()))
        .allMatch(each -> reads.contains(each.keyBytes()));
  }

  /** Writes on another thread, whose calls are not plain calls of the function. */
  private static void meanwhile(Runnable write) {
    CompletableFuture.runAsync(write).join();
  }

  /** Changes the key between two reads of the first attempt, which must then not commit. */
  private void assertRunsAgain(Consumer<Tx> firstRead, Runnable change, Consumer<Tx> secondRead) {
    AtomicInteger attempts = new AtomicInteger();
    run(
        tx -> {
          firstRead.accept(tx);
          if (attempts.incrementAndGet() == 1) {
            meanwhile(change);
          }
          secondRead.accept(tx);
          tx.put(KEY, attempts.toString());
        });
    assertThat(stock).containsEntry("pears", 2L);
  }

  @Test
  void aPlainReadOfAnOlderVersionMakesTheFunctionRunAgain() {
    List<Supplier<?>> plainReads =
        List.of(
            () -> stock.get("pears"),
            () -> kv.getAll("other", KEY),
            () -> kv.scan(RANGE).toList(),
            () -> kv.commit(new Transaction().get(KEY)),
            () -> kv.commit(new Transaction().select(KeySelector.prefix("stock/"))),
            () -> kv.read(view -> view.get(KEY)),
            () -> stock.computeIfAbsent("pears", item -> 0L));
    for (Supplier<?> read : plainReads) {
      for (Consumer<Tx> reread : List.<Consumer<Tx>>of(tx -> tx.get(KEY), tx -> tx.scan(RANGE))) {
        assertRunsAgain(
            tx -> assertThat(read.get()).isNotNull(),
            this::fillStock,
            reread.andThen(tx -> kv.get(KEY)));
      }
    }
  }

  @Test
  void aPlainReadThatIsAlwaysOutdatedIsStoppedInsteadOfRunningUntilTheTimeout() {
    AtomicInteger attempts = new AtomicInteger();

    assertStopped(
        tx -> {
          attempts.incrementAndGet();
          kv.get(KEY);
          meanwhile(this::fillStock);
          tx.get(KEY);
          tx.put(KEY, "4");
        });

    assertThat(attempts).hasValue(PlainCallRule.MAX_OUTDATED_ATTEMPTS);
  }

  @Test
  void aKeyThatIsDeletedOrCreatedBetweenTheTwoReadsHasAnotherVersion() {
    assertRunsAgain(tx -> kv.get(KEY), () -> kv.delete(KEY), tx -> tx.get(KEY));
    assertRunsAgain(tx -> tx.get(KEY), () -> kv.delete(KEY), tx -> kv.get(KEY));
    kv.delete(KEY);
    assertRunsAgain(tx -> kv.get(KEY), this::fillStock, tx -> tx.get(KEY));
    kv.delete(KEY);
    assertRunsAgain(tx -> tx.get(KEY), this::fillStock, tx -> kv.get(KEY));
  }

  @Test
  void aPlainReadOfANewerVersionIsOnlyAConflict() {
    run(
        tx -> {
          if (tx.get(KEY).valueAsString().equals("5")) {
            meanwhile(() -> stock.set("pears", 9L));
          }
          tx.put(KEY, kv.get(KEY).valueAsString() + "0");
        });
    assertThat(stock).containsEntry("pears", 90L);
  }

  @Test
  void aFunctionMayListKeysOrCreateADefaultBeforeTheTransactionReadsThem() {
    run(
        tx -> {
          assertThat(kv.scan(Scan.of(RANGE).keysOnly())).hasSize(1);
          meanwhile(this::fillStock);
          stock.computeIfAbsent("plums", item -> 1L);
          tx.scan(RANGE).forEach(entry -> tx.put(entry.keyAsString(), entry.valueAsString() + "0"));
        });
    assertThat(stock).containsEntry("pears", 50L).containsEntry("plums", 10L);
  }
}
