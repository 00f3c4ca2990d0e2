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
 * Random runs over a transport that loses, repeats and delays messages. {@code -Dseed=N} repeats
 * one.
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

  /** An append. */
  private record Token(String text, KvFuture<AppendResult> append) {
    /** Its id if the outcome is unknown, else null. */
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
  private record Look(int appends, CompletableFuture<GetResult> get) {}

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
  void aForbiddenCallFailsAloneAndTheOthersTakeEffectInOrder() throws Exception {
    for (int i = 0; i < RUNS; i++, seed++) {
      forbid(400);
    }
  }

  /** A put that is sent again must not take its own first attempt for a conflict. */
  @Test
  void theOnlyWriterNeverFindsAConflict() {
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
    List<Look> looks = new ArrayList<>();
    try (LossyTransport transport = new LossyTransport(state, seed);
        AsyncKvClient client = client(transport, Duration.ofSeconds(60))) {
      for (int i = 0; i < calls; i++) {
        String text = "<" + i + ">";
        tokens.add(new Token(text, client.append("k", text)));
        switch (random.nextInt(30)) {
          case 0 -> forbidden.add(client.append("secret", text));
          case 1 -> forbidden.add(client.get("secret"));
          case 2, 3, 4 -> looks.add(new Look(i + 1, client.get("k")));
          case 5 -> waitFor(tokens.get(i).append());
          default -> {
            // Several go together.
          }
        }
      }
      for (Token token : tokens) {
        waitFor(token.append());
      }
      for (Look look : looks) {
        waitFor(look.get());
      }
      for (CompletableFuture<?> call : forbidden) {
        KvException failure = Harness.failure(call, AccessDeniedException.class);
        assertThat(failure.outcome()).as("seed %d", seed).isEqualTo(Outcome.NOT_APPLIED);
      }
      transport.calm();
    }
    assertThat(state.value("secret")).isEmpty();
    looks.forEach(look -> judge(look, tokens));
    assertThat(judge(tokens, state.value("k"))).as("failed, seed %d", seed).isZero();
    assertThat(state.denied()).as("denied writes, seed %d", seed).isPositive();
  }

  /** The client itself or another one resolves, at once or in the end. */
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
   * Makes calls that often end unknown, and resolves all those.
   *
   * @param strangers sessions expire, and another client is asked too
   */
  private Map<Token, CompletableFuture<Resolution>> resolve(int calls, boolean strangers)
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
        Token token = new Token(text, hasty.append("k", text));
        tokens.add(token);
        AsyncKvClient by = strangers && random.nextInt(3) == 0 ? other : client;
        if (strangers && random.nextInt(200) == 0) {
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
            // Several go together.
          }
        }
      }
      for (Token token : tokens) {
        waitFor(token.append());
        if (!resolutions.containsKey(token)) {
          resolve(token, strangers && random.nextInt(3) == 0 ? other : client, resolutions);
        }
      }
      for (Map.Entry<Token, CompletableFuture<Resolution>> entry : resolutions.entrySet()) {
        waitFor(entry.getValue());
        askAgain(entry.getKey(), entry.getValue().join(), client);
      }
      transport.calm();
      otherTransport.calm();
    }
    judge(tokens, state.value("k"), resolutions);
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
   * A second resolve gives the same answer, perhaps without the version and the number, or that the
   * servers no longer know it.
   */
  private void askAgain(Token token, Resolution told, AsyncKvClient client) {
    RequestId id = token.unknown();
    if (id != null && !(told instanceof Resolution.Lost)) {
      Resolution again = Harness.result(client.resolve(id));
      if (!(again instanceof Resolution.Lost)) {
        assertThat(again).as("%s, asked about again, seed %d", token, seed).hasSameClassAs(told);
        if (!told.equals(FORGOTTEN) && !again.equals(FORGOTTEN)) {
          assertThat(again).as("%s, asked about again, seed %d", token, seed).isEqualTo(told);
        }
      }
    }
  }

  private void judge(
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
    List<Look> looks = new ArrayList<>();
    try (LossyTransport transport = new LossyTransport(state, seed);
        AsyncKvClient client = client(transport, timeout)) {
      for (int i = 0; i < calls; i++) {
        String text = "<" + i + ">";
        tokens.add(new Token(text, client.append("k", text)));
        if (random.nextInt(4) == 0) {
          looks.add(new Look(i + 1, client.get("k")));
        }
        if (timeout.toSeconds() < 10 && random.nextInt(100) == 0) {
          state.expireSessions();
        }
        if (random.nextInt(10) == 0) {
          // Waiting now and then makes batches of different sizes.
          waitFor(tokens.get(i).append());
        }
      }
      for (Token token : tokens) {
        waitFor(token.append());
      }
      for (Look look : looks) {
        waitFor(look.get());
      }
      transport.calm();
    }
    int failed = judge(tokens, state.value("k"));
    looks.forEach(look -> judge(look, tokens));
    System.out.printf(
        "seed %d: %d of %d failed, %d batches were repeated%n",
        seed, failed, calls, state.duplicates());
    if (timeout.toSeconds() > 10) {
      assertThat(failed).isZero();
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
      // Checked at the end.
    }
  }

  /** Returns the number of failed appends. */
  private int judge(List<Token> tokens, String value) {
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

  /** A get sees every append that was called before it and was applied. */
  private void judge(Look look, List<Token> tokens) {
    if (look.get().isCompletedExceptionally()) {
      Harness.failure(look.get(), DeadlineExceededException.class);
      return;
    }
    String value = Harness.result(look.get()).valueAsString();
    for (Token token : tokens.subList(0, look.appends())) {
      if (!token.append().isCompletedExceptionally()) {
        assertThat(value.contains(token.text())).as("%s was seen, seed %d", token, seed).isTrue();
      }
    }
  }
}
