package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.testing.TestSeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Randomized tests over a transport that drops, duplicates and delays messages. {@code -Dseed=N}
 * repeats a run.
 */
@Timeout(600)
class RandomFaultsTest {
  private static final Tuning QUICK =
      Tuning.of(
          Duration.ofMillis(80),
          Duration.ofMillis(150),
          Duration.ofMillis(5),
          Duration.ofMillis(1),
          Duration.ofMillis(10));

  private static final Resolution FORGOTTEN = new Resolution.Applied(0, 0);

  private static final int RUNS = Integer.getInteger("runs", 1);

  private long seed = TestSeed.next();

  /** An append of a unique text. */
  private record Token(String text, KvFuture<AppendResult> append) {
    /** Returns the request ID if the outcome is unknown, otherwise null. */
    @Nullable RequestId unknown() {
      if (append.isCancelled()) {
        return append.requestId().orElse(null);
      }
      if (!append.isCompletedExceptionally()) {
        return null;
      }
      return Harness.failure(append, KvException.class).requestId().orElse(null);
    }
  }

  /** A get, and the number of appends called before it. */
  private record PendingGet(int appends, CompletableFuture<GetResult> get) {}

  @Test
  void everyAppendTakesEffectOnceAndInOrder() throws Exception {
    for (int i = 0; i < RUNS; i++, seed++) {
      run(400, Duration.ofSeconds(60));
    }
  }

  @Test
  void aFailedAppendReportsItsTrueOutcome() throws Exception {
    for (int i = 0; i < RUNS; i++, seed++) {
      run(400, Duration.ofMillis(100));
    }
  }

  @Test
  void onlyDeniedCallsFailAndTheOthersTakeEffectInOrder() throws Exception {
    for (int i = 0; i < RUNS; i++, seed++) {
      forbid(400);
    }
  }

  /** A retried put must not mistake its own first attempt for a conflict. */
  @Test
  void aSingleWriterNeverSeesACompareAndSetConflict() {
    for (int i = 0; i < RUNS; i++, seed++) {
      compareAndSet(200);
    }
  }

  private void compareAndSet(int calls) {
    System.out.println("seed " + seed);
    ServedState state = new ServedState();
    try (LossyTransport transport = new LossyTransport(state, seed);
        AsyncKvClient client = client(transport, Duration.ofSeconds(60))) {
      long version = 0;
      for (int i = 1; i <= calls; i++) {
        CompletableFuture<PutResult> put = client.put("k", "v" + i, If.version(version));
        assertThat(Harness.result(client.increment("n", 1))).as("seed %d", seed).isEqualTo(i);
        assertThat(Harness.result(put).applied()).as("put %d, seed %d", i, seed).isTrue();
        version = Harness.result(put).version();
      }
      transport.calm();
    }
    System.out.printf("seed %d: %d batches were repeated%n", seed, state.duplicates());
  }

  private void forbid(int calls) throws Exception {
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    ServedState state = new ServedState();
    state.forbid("secret");
    List<Token> tokens = new ArrayList<>();
    List<CompletableFuture<?>> forbidden = new ArrayList<>();
    List<PendingGet> reads = new ArrayList<>();
    try (LossyTransport transport = new LossyTransport(state, seed);
        AsyncKvClient client = client(transport, Duration.ofSeconds(60))) {
      for (int i = 0; i < calls; i++) {
        String text = "<" + i + ">";
        tokens.add(new Token(text, client.append("k", text)));
        switch (random.nextInt(30)) {
          case 0 -> forbidden.add(client.append("secret", text));
          case 1 -> forbidden.add(client.get("secret"));
          case 2, 3, 4 -> reads.add(new PendingGet(i + 1, client.get("k")));
          case 5 -> waitFor(tokens.get(i).append());
          default -> {
            // Don't wait, so that several calls share a batch.
          }
        }
      }
      for (Token token : tokens) {
        waitFor(token.append());
      }
      for (PendingGet read : reads) {
        waitFor(read.get());
      }
      for (CompletableFuture<?> call : forbidden) {
        KvException failure = Harness.failure(call, AccessDeniedException.class);
        assertThat(failure.outcome()).as("seed %d", seed).isEqualTo(Outcome.NOT_APPLIED);
      }
      transport.calm();
    }
    assertThat(state.value("secret")).isEmpty();
    reads.forEach(read -> verify(read, tokens));
    assertThat(verify(tokens, state.value("k"))).as("failed, seed %d", seed).isZero();
    assertThat(state.denied()).as("denied writes, seed %d", seed).isPositive();
  }

  /**
   * Writes are resolved by their own client or by another, immediately or at the end of the run.
   */
  @Test
  void aResolutionNeverChanges() throws Exception {
    for (int i = 0; i < RUNS; i++, seed++) {
      resolve(400, true);
    }
  }

  @Test
  void aClientCanAlwaysResolveItsOwnWrites() throws Exception {
    for (int i = 0; i < RUNS; i++, seed++) {
      Map<Token, CompletableFuture<Resolution>> resolutions = resolve(400, false);
      for (Token token : resolutions.keySet()) {
        assertThat(resolutions.get(token).join())
            .as("%s, seed %d", token, seed)
            .isNotInstanceOf(Resolution.Lost.class);
      }
    }
  }

  /**
   * Makes appends that often have an unknown outcome, and resolves those.
   *
   * @param withOtherClient whether a second client also resolves writes, and sessions expire
   */
  private Map<Token, CompletableFuture<Resolution>> resolve(int calls, boolean withOtherClient)
      throws Exception {
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    ServedState state = new ServedState();
    List<Token> tokens = new ArrayList<>();
    Map<Token, CompletableFuture<Resolution>> resolutions = new LinkedHashMap<>();
    try (LossyTransport transport = new LossyTransport(state, seed);
        LossyTransport otherTransport = new LossyTransport(state, ~seed);
        AsyncKvClient client = client(transport, Duration.ofSeconds(60));
        AsyncKvClient other = client(otherTransport, Duration.ofSeconds(60))) {
      AsyncKvClient hasty = client.withTimeout(Duration.ofMillis(3));
      for (int i = 0; i < calls; i++) {
        String text = "<" + i + ">";
        maybePutLargeValue(client, random);
        Token token = new Token(text, hasty.append("k", text));
        tokens.add(token);
        AsyncKvClient by = withOtherClient && random.nextInt(3) == 0 ? other : client;
        if (withOtherClient && random.nextInt(200) == 0) {
          state.expireSessions();
        }
        switch (random.nextInt(8)) {
          case 0 -> token.append().cancel(false);
          case 1 -> {
            waitFor(token.append());
            resolve(token, by, resolutions);
            if (resolutions.containsKey(token) && random.nextBoolean()) {
              waitFor(resolutions.get(token));
            }
          }
          default -> {
            // Don't wait, so that several calls share a batch.
          }
        }
      }
      for (Token token : tokens) {
        waitFor(token.append());
        if (!resolutions.containsKey(token)) {
          resolve(token, withOtherClient && random.nextInt(3) == 0 ? other : client, resolutions);
        }
      }
      for (Map.Entry<Token, CompletableFuture<Resolution>> entry : resolutions.entrySet()) {
        waitFor(entry.getValue());
        resolveAgain(entry.getKey(), entry.getValue().join(), client);
      }
      transport.calm();
      otherTransport.calm();
    }
    verify(tokens, state.value("k"), resolutions);
    System.out.printf(
        "seed %d: %d of %d were resolved: %s; %d batches were fenced%n",
        seed,
        resolutions.size(),
        calls,
        resolutions.values().stream()
            .collect(
                Collectors.groupingBy(
                    resolution -> resolution.join().getClass().getSimpleName(),
                    Collectors.counting())),
        state.fenced());
    return resolutions;
  }

  private static void resolve(
      Token token, AsyncKvClient by, Map<Token, CompletableFuture<Resolution>> resolutions) {
    RequestId id = token.unknown();
    if (id != null) {
      resolutions.put(token, by.resolve(id));
    }
  }

  /**
   * Checks that a second resolve returns the same outcome, possibly without its version and number,
   * or reports the outcome as lost.
   */
  private void resolveAgain(Token token, Resolution first, AsyncKvClient client) {
    RequestId id = token.unknown();
    if (id != null && !(first instanceof Resolution.Lost)) {
      Resolution again = Harness.result(client.resolve(id));
      if (!(again instanceof Resolution.Lost)) {
        assertThat(again).as("%s, asked about again, seed %d", token, seed).hasSameClassAs(first);
        if (!first.equals(FORGOTTEN) && !again.equals(FORGOTTEN)) {
          assertThat(again).as("%s, asked about again, seed %d", token, seed).isEqualTo(first);
        }
      }
    }
  }

  private void verify(
      List<Token> tokens, String value, Map<Token, CompletableFuture<Resolution>> resolutions) {
    for (Token token : tokens) {
      int at = value.indexOf(token.text());
      assertThat(at < 0 ? -1 : value.indexOf(token.text(), at + 1))
          .as("%s is there twice, seed %d", token, seed)
          .isEqualTo(-1);
      Resolution resolution = resolutions.containsKey(token) ? resolutions.get(token).join() : null;
      boolean expected;
      if (resolution == null) {
        expected = !token.append().isCompletedExceptionally();
      } else if (resolution instanceof Resolution.Lost) {
        continue;
      } else {
        expected = resolution instanceof Resolution.Applied;
      }
      assertThat(at >= 0)
          .as("whether %s is there, which was resolved as %s, seed %d", token, resolution, seed)
          .isEqualTo(expected);
    }
  }

  private void run(int calls, Duration timeout) throws Exception {
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    ServedState state = new ServedState();
    List<Token> tokens = new ArrayList<>();
    List<PendingGet> reads = new ArrayList<>();
    try (LossyTransport transport = new LossyTransport(state, seed);
        AsyncKvClient client = client(transport, timeout)) {
      for (int i = 0; i < calls; i++) {
        String text = "<" + i + ">";
        maybePutLargeValue(client, random);
        tokens.add(new Token(text, client.append("k", text)));
        if (random.nextInt(4) == 0) {
          reads.add(new PendingGet(i + 1, client.get("k")));
        }
        if (timeout.toSeconds() < 10 && random.nextInt(100) == 0) {
          state.expireSessions();
        }
        if (random.nextInt(10) == 0) {
          // Waiting occasionally produces batches of different sizes.
          waitFor(tokens.get(i).append());
        }
      }
      for (Token token : tokens) {
        waitFor(token.append());
      }
      for (PendingGet read : reads) {
        waitFor(read.get());
      }
      transport.calm();
    }
    int failed = verify(tokens, state.value("k"));
    reads.forEach(read -> verify(read, tokens));
    System.out.printf(
        "seed %d: %d of %d failed, %d batches were repeated%n",
        seed, failed, calls, state.duplicates());
    if (timeout.toSeconds() > 10) {
      assertThat(failed).isZero();
    }
  }

  /** The rejections of large batches make the client hold later ones back. */
  private static void maybePutLargeValue(AsyncKvClient client, Random random) {
    if (random.nextInt(20) == 0) {
      var _ = client.put("large", new byte[LossyTransport.LARGE_BYTES]);
    }
  }

  private static AsyncKvClient client(Transport transport, Duration timeout) {
    return KvClient.builder()
        .endpoints("h1:1", "h2:2", "h3:3")
        .transport(() -> transport)
        .tuning(QUICK)
        .timeout(timeout)
        .closeTimeout(Duration.ofSeconds(20))
        .buildAsync();
  }

  private static void waitFor(CompletableFuture<?> future)
      throws InterruptedException, TimeoutException {
    try {
      future.get(60, TimeUnit.SECONDS);
    } catch (ExecutionException | CancellationException e) {
      // The outcomes are checked at the end of the run.
    }
  }

  /** Checks that appends were applied at most once and in order. Returns how many failed. */
  private int verify(List<Token> tokens, String value) {
    int last = -1;
    int failed = 0;
    for (Token token : tokens) {
      int at = value.indexOf(token.text());
      assertThat(at < 0 ? -1 : value.indexOf(token.text(), at + 1))
          .as("%s is there twice, seed %d", token, seed)
          .isEqualTo(-1);
      if (at >= 0) {
        assertThat(at).as("%s is out of order, seed %d", token, seed).isGreaterThan(last);
        last = at;
      }
      if (!token.append().isCompletedExceptionally()) {
        assertThat(at).as("%s is missing, seed %d", token, seed).isNotNegative();
        continue;
      }
      failed++;
      KvException failure = Harness.failure(token.append(), KvException.class);
      assertThat(failure)
          .isInstanceOfAny(
              DeadlineExceededException.class,
              SessionExpiredException.class,
              FencedException.class);
      if (failure.outcome() == Outcome.NOT_APPLIED) {
        assertThat(at).as("%s was not to be applied, seed %d", token, seed).isEqualTo(-1);
      }
    }
    return failed;
  }

  /** Checks that a get saw every successful append that was called before it. */
  private void verify(PendingGet read, List<Token> tokens) {
    if (read.get().isCompletedExceptionally()) {
      Harness.failure(read.get(), DeadlineExceededException.class);
      return;
    }
    String value = Harness.result(read.get()).valueAsString();
    for (Token token : tokens.subList(0, read.appends())) {
      if (!token.append().isCompletedExceptionally()) {
        assertThat(value.contains(token.text())).as("%s was seen, seed %d", token, seed).isTrue();
      }
    }
  }
}
