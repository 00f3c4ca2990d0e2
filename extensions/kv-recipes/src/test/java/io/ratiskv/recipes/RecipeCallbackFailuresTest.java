package io.ratiskv.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Named.named;

import io.ratiskv.client.Codec;
import io.ratiskv.client.DecodingException;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.CallbackFailures;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Throws from every place where a recipe calls application code. */
@Slow
class RecipeCallbackFailuresTest extends CallbackFailures {
  private static final Duration TTL = Duration.ofMinutes(1);

  private static final List<Named<Place<RecipeCallbackFailuresTest>>> PLACES =
      List.of(
          named("an election's elected", RecipeCallbackFailuresTest::election),
          named("an election's ended", RecipeCallbackFailuresTest::electionEnded),
          named("a group's action", RecipeCallbackFailuresTest::group),
          named("a queue's decoder", RecipeCallbackFailuresTest::queue));

  @TempDir static Path directory;

  private static OneServer server;
  private static KvClient kv;

  private final String prefix = UUID.randomUUID() + "/";
  private final String key = prefix + "k";

  @BeforeAll
  static void start() throws IOException {
    server = new OneServer(directory, settings -> settings);
    kv = server.client().build();
    // Waits for the election, outside the time limit of a row.
    kv.put("ready", "");
  }

  @AfterAll
  static void stop() throws IOException {
    kv.close();
    server.close();
  }

  static Stream<Arguments> rows() {
    return withEachFailure(PLACES);
  }

  @ParameterizedTest(name = "{0} throws {1}")
  @MethodSource("rows")
  void theApplicationLearnsOfItsFailureAndNothingStaysHeld(
      Place<RecipeCallbackFailuresTest> place, Supplier<Throwable> kind) throws Throwable {
    run(kind, () -> place.check(this), server::gauge);

    kv.transact(tx -> {
      tx.put(key, "works");
      return null;
    });
    assertThat(result(kv.async().get(key)).valueAsString()).isEqualTo("works");
  }

  private void election() throws Exception {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    LeaderElection.Listener listener =
        new LeaderElection.Listener() {
          @Override
          public void elected(String lock, long token) {
            fail();
          }

          @Override
          public void ended() {
            ended.complete(null);
          }
        };
    LeaderElection election = LeaderElection.join(kv, key, "only", TTL, listener);
    try (election) {
      result(ended);
      awaitReport();
    }
  }

  private void electionEnded() throws Exception {
    CompletableFuture<Void> elected = new CompletableFuture<>();
    LeaderElection.Listener listener =
        new LeaderElection.Listener() {
          @Override
          public void elected(String lock, long token) {
            elected.complete(null);
          }

          @Override
          public void ended() {
            fail();
          }
        };
    LeaderElection election = LeaderElection.join(kv, key, "only", TTL, listener);
    try (election) {
      result(elected);
    }
    awaitReport();
  }

  private void group() {
    try (KvGroup group = KvGroup.join(kv, key, "only", "old", TTL)) {
      group.onChange(this::fail);
      group.setData("new");
      awaitReport();
      group.setData("newer");
      await("the group follows", () -> "newer".equals(group.members().get("only")));
    }
  }

  private void queue() throws InterruptedException {
    KvTypedQueue<String> queue = new KvWorkQueue(kv, key, TTL).typed(failingDecoder());
    queue.add("job");
    try (KvTypedQueue.Job<String> job = queue.take()) {
      assertUndecodable(job::value);
    }
  }

  private void assertUndecodable(ThrowingCallable call) {
    if (failure instanceof Error) {
      assertPassedOn(call);
      return;
    }
    assertThatThrownBy(call)
        .hasMessageContainingAll(prefix, failure.getClass().getSimpleName())
        .isInstanceOfSatisfying(
            DecodingException.class, e -> assertThat(causes(e.failure())).contains(failure));
    assertInterruptRestored();
  }

  private Codec<String> failingDecoder() {
    return Codec.of(String.class, text -> text.getBytes(UTF_8), bytes -> fail());
  }
}
