package io.ratiskv.recipes;

import static io.ratiskv.recipes.Background.eventually;
import static io.ratiskv.recipes.Background.start;
import static io.ratiskv.recipes.RecipeContract.drain;
import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.ratiskv.client.Codec;
import io.ratiskv.client.DecodingException;
import io.ratiskv.client.Entry;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.LeaseEndedException;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Tx;
import io.ratiskv.recipes.KvWorkQueue.Item;
import io.ratiskv.recipes.KvWorkQueue.Job;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests IDs, due times and the listing, with a clock that only the tests advance. */
@Slow
class ScheduledJobsTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");
  private static final Instant LATER = START.plus(HOUR);

  private static OneServer server;
  private static KvClient kv;

  private volatile Instant now = START;
  private final KvWorkQueue queue = queue(kv);

  @BeforeAll
  static void startServer(@TempDir Path directory) throws IOException {
    server = new OneServer(directory, config -> config);
    kv = server.client().build();
  }

  @AfterAll
  static void stopServer() throws IOException {
    kv.close();
    server.close();
  }

  @BeforeEach
  void deleteAllKeys() {
    kv.deleteRange(KeyRange.all());
  }

  @Test
  void aJobIsDeliveredOnceTheClockReachesItsDueTimeAndLeavesNoKey() throws Exception {
    run(tx -> queue.schedule(tx, "id", "scheduled", LATER.plusMillis(1)));
    queue.add("delayed", HOUR);
    now = LATER.minusMillis(1);
    assertThat(drain(queue)).isEmpty();
    now = LATER;
    assertThat(drain(queue)).containsExactly("delayed");
    assertThat(due("id")).contains(LATER.plusMillis(1));
    now = LATER.plusMillis(1);
    assertThat(drain(queue)).containsExactly("scheduled");
    assertThat(kv.count(KeyRange.all())).isZero();
  }

  @Test
  void aClockThatAdvancesByExactlyTheDelayDeliversTheJobsInTheirOrder() throws Exception {
    now = START.plusNanos(123_456);
    List<String> jobs = new ArrayList<>(List.of("x".repeat(1 << 20)));
    queue.add(jobs.getFirst(), HOUR);
    IntStream.range(0, JobMoves.MAX_JOBS + 1).mapToObj(Integer::toString).forEach(jobs::add);
    run(tx -> jobs.stream().skip(1).forEach(job -> queue.add(tx, job, HOUR)));
    now = now.plus(HOUR);
    assertThat(drain(queue).equals(jobs)).as("all jobs, in order").isTrue();
  }

  @Test
  void anotherQueuesClockDelaysNoJob() {
    queue.add("in 2030");
    KvWorkQueue real = new KvWorkQueue(kv, "real", HOUR);
    real.add("soon", Duration.ofMillis(1));
    assertThat(list(real).getFirst().due()).isBefore(Instant.now().plus(HOUR));
  }

  @Test
  void waitingWorkersReceiveJobsThatWereScheduledBeforeAndDuringTheirWait() throws Exception {
    run(tx -> queue.schedule(tx, "before", "before", LATER.plus(HOUR)));
    Background<Job> first = start(queue::take);
    eventually(() -> first.isIn(FreeJobs.class));
    Background<Job> second = start(queue::take);
    eventually(() -> second.isIn(IdleWorkers.class));
    run(tx -> queue(kv).schedule(tx, "during", "during", LATER));
    now = LATER;
    assertThat(first.result().text()).isEqualTo("during");
    now = LATER.plus(HOUR);
    assertThat(second.result().text()).isEqualTo("before");
  }

  @Test
  void aBacklogDoesNotStarveAJobThatHasBecomeDue() throws Exception {
    queue.add("first");
    assertThat(queue.take().finish()).isTrue();
    queue.add("due", HOUR);
    now = LATER.plusMillis(1);
    queue.add("backlog");
    assertThat(drain(queue)).containsExactly("due", "backlog");
  }

  @Test
  void theFirstTakeOfAnInstanceReceivesAJobThatHasBecomeDueBeforeALaterOne() throws Exception {
    queue.add("due", HOUR);
    now = LATER.plusMillis(1);
    queue.add("later");
    assertThat(drain(queue(kv))).containsExactly("due", "later");
    assertThat(kv.count(KeyRange.all())).isZero();
  }

  @Test
  void dueJobsThatNeedSeveralMovesAllPrecedeALaterJob() throws Exception {
    queue.add("x".repeat(1 << 20), HOUR);
    run(tx -> IntStream.rangeClosed(0, JobMoves.MAX_JOBS).forEach(_ -> queue.add(tx, "due", HOUR)));
    now = LATER.plusMillis(1);
    queue.add("later");
    assertThat(drain(queue).indexOf("later")).isEqualTo(JobMoves.MAX_JOBS + 2);
  }

  /** One move is limited by its bytes, and the other by its number of jobs. */
  @ParameterizedTest
  @ValueSource(ints = {1, JobMoves.MAX_JOBS})
  void anInstanceWhoseMoveLeftDueJobsMovesThemBeforeItTakesALaterJob(int moved) throws Exception {
    queue.add("a");
    String payload = moved == 1 ? "x".repeat(1 << 20) : "small";
    run(tx -> IntStream.range(0, moved).forEach(_ -> queue.add(tx, payload, HOUR)));
    queue.add("left", HOUR);
    now = LATER.plusMillis(1);
    queue.add("later");
    assertThat(queue.take().text()).isEqualTo("a");
    // Other instances finish the jobs that were moved.
    kv.deleteRange(KeyRange.prefix("jobs#000000" + LATER.toEpochMilli()));

    assertThat(drain(queue)).containsExactly("left", "later");
  }

  @Test
  void jobsThatBecomeDueBehindABacklogKeepTheirPlaces() throws Exception {
    queue.add("a");
    queue.add("b", Duration.ofMillis(1));
    queue.add("c", Duration.ofMillis(2));
    now = START.plusMillis(1);
    assertThat(queue.take().text()).isEqualTo("a");
    now = START.plusMillis(3);
    queue.add("d");
    assertThat(drain(queue)).containsExactly("b", "c", "d");
  }

  @Test
  void aJobIsReplacedOrCancelledWhetherItWaitsIsFreeOrIsInProgress() throws Exception {
    for (String state : List.of("waiting", "free", "in progress")) {
      Instant due = state.equals("waiting") ? LATER : START;
      run(tx -> queue.schedule(tx, "id", "old", due));
      Optional<Job> replaced = state.equals("in progress") ? queue.tryTake(ZERO) : Optional.empty();
      run(tx -> queue.schedule(tx, "id", "new", due));
      replaced.ifPresent(ScheduledJobsTest::assertHasNoEffect);
      assertThat(list(queue)).as(state).extracting(Item::text).containsExactly("new");

      Optional<Job> cancelled = replaced.isPresent() ? queue.tryTake(ZERO) : Optional.empty();
      assertThat(cancel("id")).as(state).isTrue();
      cancelled.ifPresent(ScheduledJobsTest::assertHasNoEffect);
      assertThat(cancel("id")).as(state).isFalse();
      assertThat(kv.count(KeyRange.all())).as(state).isZero();
    }
  }

  private static void assertHasNoEffect(Job job) {
    try (job) {
      assertThat(job.finish(new Transaction().put("effect", ""))).isFalse();
      assertThatThrownBy(() -> run(job::finish)).isInstanceOf(LeaseEndedException.class);
      assertThatThrownBy(() -> run(tx -> job.retry(tx, ZERO)))
          .isInstanceOf(LeaseEndedException.class);
    }
  }

  @Test
  void aWorkerDoesNotPromoteAJobThatWasCancelledAfterItsScan() {
    run(tx -> queue.schedule(tx, "id", "obsolete", LATER));
    JobMoves promotion = new JobMoves();
    try (Stream<Entry> waiting = kv.scan(new JobKeys("jobs").all())) {
      assertThat(promotion.add(waiting.findFirst().orElseThrow(), "promoted")).isTrue();
    }
    assertThat(cancel("id")).isTrue();
    assertThat(promotion.commit(kv)).isFalse();
    assertThat(kv.count(KeyRange.all())).isZero();
  }

  @Test
  void aJobKeepsItsIdThroughFailuresAndCrashesUntilItIsADeadLetter() throws Exception {
    KvWorkQueue workers = queue.withRetryBackoff(HOUR, HOUR).withDeadLetters(4, "dead");
    run(tx -> queue.schedule(tx, "id", "bad", START));
    workers.take().close();
    assertThat(due("id")).contains(LATER);

    now = LATER;
    for (int attempt = 2; attempt <= 3; attempt++) {
      try (KvClient crashing = server.client().build()) {
        assertThat(queue(crashing).take().attempt()).isEqualTo(attempt);
      }
    }
    assertThat(workers.tryTake(ZERO)).isEmpty();
    assertThat(due("id")).contains(LATER.plus(HOUR));

    now = LATER.plus(HOUR);
    workers.take().close();
    assertThat(kv.count(KeyRange.prefix("jobs#"))).isZero();
    assertThat(drain(new KvWorkQueue(kv, "dead", HOUR))).containsExactly("bad");
    assertThat(kv.count(KeyRange.all())).isZero();
  }

  @Test
  void aJobThatAWorkerCannotDecodeIsRetriedBeyondTheLimitUntilANewerWorkerTakesIt()
      throws Exception {
    KvWorkQueue limited = queue.withDeadLetters(2, "dead");
    run(tx -> queue.schedule(tx, "id", "a new kind", START));
    for (int attempt = 1; attempt <= 3; attempt++) {
      try (KvTypedQueue.Job<Long> job = limited.typed(Codec.longs()).tryTake(ZERO).orElseThrow()) {
        assertThatThrownBy(job::value).isInstanceOf(DecodingException.class);
        run(tx -> job.retry(tx, HOUR));
      }
      assertThat(limited.tryTake(ZERO)).isEmpty();
      now = now.plus(HOUR);
      assertThat(due("id")).contains(now);
    }
    Job job = limited.tryTake(ZERO).orElseThrow();
    assertThat(job.attempt()).isEqualTo(4);
    assertThat(job.finish()).isTrue();
    assertThat(kv.count(KeyRange.all())).isZero();
  }

  @Test
  void aTransactionThatRetriesTwiceAddsOneAttempt() throws Exception {
    queue.add("without an ID");
    run(tx -> queue.schedule(tx, "id", "with an ID", START));
    for (int i = 0; i < 2; i++) {
      try (Job job = queue.take()) {
        run(tx -> {
          job.retry(tx, Duration.ofMinutes(1));
          job.retry(tx, HOUR);
        });
      }
    }
    assertThat(list(queue)).extracting(Item::due).containsExactly(LATER, LATER);
  }

  @Test
  void aJobCanScheduleItsSuccessorBeforeOrAfterItFinishes() throws Exception {
    run(tx -> queue.schedule(tx, "id", "0", START));
    try (Job job = queue.take()) {
      run(tx -> {
        queue.schedule(tx, "id", "1", START);
        job.finish(tx);
      });
    }
    try (Job job = queue.tryTake(ZERO).orElseThrow()) {
      run(tx -> {
        job.finish(tx);
        queue.schedule(tx, "id", job.text() + "2", START);
      });
    }
    assertThat(due("id")).contains(START);
    assertThat(drain(queue)).containsExactly("12");
  }

  @Test
  void theListingShowsTheJobsThatAreDueAndThenTheWaitingOnes() throws Exception {
    KvTypedQueue<Long> numbers = queue.typed(Codec.longs());
    run(tx -> numbers.schedule(tx, "id", 4L, LATER.plus(HOUR)));
    Stream.of(3L, 1L, 2L).forEach(numbers::add);
    queue.withRetryBackoff(HOUR, HOUR).take().close();
    assertThat(numbers.take().value()).isOne();
    kv.put("jobs#00000w0 belongs to the application", "");

    try (Stream<KvTypedQueue.Item<Long>> items = numbers.list()) {
      assertThat(items.map(item -> tuple(item.value(), item.due(), item.attempts())))
          .containsExactly(
              tuple(1L, START, 1),
              tuple(2L, START, 0),
              tuple(3L, LATER, 1),
              tuple(4L, LATER.plus(HOUR), 0));
    }
    assertThat(numbers.size()).isEqualTo(4);
    now = LATER;
    assertThat(drain(queue)).containsExactly("2", "3");
  }

  @Test
  void aDueTimeThatIsOutOfRangeIsRejectedAndCancelsNothing() {
    run(tx -> queue.schedule(tx, "id", "kept", LATER));
    for (Instant due : List.of(Instant.MIN, Instant.EPOCH.minusNanos(1), Instant.MAX)) {
      run(tx ->
          assertThatIllegalArgumentException()
              .isThrownBy(() -> queue.schedule(tx, "id", "", due))
              .withMessageContainingAll("due must be", "2286", due.toString()));
    }
    assertThat(due("id")).contains(LATER);
  }

  @Test
  void aJobThatAnEarlierReleaseHasDelayedIsDeliveredWhenItsTtlEnds() throws Exception {
    String key = "jobs#0000001700000000000-0000002a-0003-8000-1234-123456789abc";
    kv.commit(new Transaction().put(key, "old").put(key + "/worker", "", Expiry.after(HOUR)));
    assertThat(queue.tryTake(ZERO)).isEmpty();
    assertThat(list(queue)).extracting(Item::attempts).containsExactly(3);
    Background<Job> worker = start(queue::take);
    kv.expire(key + "/worker", Expiry.after(Duration.ofMillis(1)));
    assertThat(worker.result().attempt()).isEqualTo(4);
  }

  @Test
  void theKeysOfAScheduledJobHaveTheDocumentedFormat() {
    run(tx -> queue.schedule(tx, "abc", "text", LATER));
    String job = "1893459600000-ba7816bf-0000-8000-8f01+cfea414140de";
    try (Stream<Entry> all = kv.scan(KeyRange.all())) {
      assertThat(all.map(entry -> entry.keyAsString() + "=" + entry.valueAsString()))
          .containsExactly(
              "jobs#-id/ba7816bf8f01cfea414140de=" + job, "jobs#00000w" + job + "=text");
    }
  }

  private KvWorkQueue queue(KvClient client) {
    return new KvWorkQueue(client, "jobs", HOUR).withClock(() -> now);
  }

  private Optional<Instant> due(String id) {
    return kv.transact(tx -> queue.due(tx, id));
  }

  private boolean cancel(String id) {
    return kv.transact(tx -> queue.cancel(tx, id));
  }

  private static List<Item> list(KvWorkQueue queue) {
    try (Stream<Item> items = queue.list()) {
      return items.toList();
    }
  }

  private static void run(Consumer<Tx> function) {
    kv.transact(tx -> {
      function.accept(tx);
      return null;
    });
  }
}
