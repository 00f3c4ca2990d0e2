package io.ratiskv.it.raft;

import io.ratiskv.it.Eventually;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;

/** The latest events, the first violation, and how often each state was reached. Thread-safe. */
final class Trace {
  private static final int MAX_EVENTS = Integer.getInteger("raft.events", 250);

  /** The states in which faults of Raft implementations tend to arise. */
  enum State {
    CANDIDATE,
    LEADER,
    LEADER_IN_JOINT_CONSENSUS,
    ENTRIES_FOR_A_CANDIDATE_OR_LEADER,
    REQUEST_OF_A_FORMER_TERM,
    RESENT_ENTRY,
    RESENT_ENTRY_NOT_ON_DISK,
    TRUNCATION,
    COMMIT_DURING_A_TRUNCATION,
    SNAPSHOT_INSTALLED,
    SNAPSHOT_CONTRADICTS_LOG,
    SNAPSHOT_MATCHES_LOG,
    MEMBER_ADDED,
    MEMBER_REMOVED,
    LEADER_REMOVED,
    MEMBER_REPLACED,
    REMOVED_SERVER_RESTARTED,
    LOG_READ_ERROR,
    LATE_REQUEST,
    SLOW_SITE,
    HUNG_DISK,
    HUNG_LEADER_DURING_A_CHANGE,
    FULL_DISK,
    FAILED_FIRST_LOAD,
    FREEZE,
    FREEZE_DURING_A_MEMBERSHIP_CHANGE,
    CLIENT_RESULT,
    READ,
    READ_AT_A_DEPOSED_LEADER,
    CRASH,
    CRASH_WITH_UNSYNCED_DATA,
    CRASH_DURING_AN_INSTALL,
    START_ON_ROCKSDB,
    START_IN_MEMORY,
    COMMIT
  }

  private final Map<State, Long> counts = new EnumMap<>(State.class);
  private final ArrayDeque<String> events = new ArrayDeque<>();
  private final long startNanos = System.nanoTime();
  private volatile @Nullable AssertionError violation;

  synchronized void add(String server, String event) {
    if (events.size() == MAX_EVENTS) {
      events.remove();
    }
    events.add((System.nanoTime() - startNanos) / 1_000_000 + " ms  " + server + "  " + event);
  }

  synchronized void count(State state) {
    counts.merge(state, 1L, Long::sum);
  }

  void countIf(boolean isReached, State state) {
    if (isReached) {
      count(state);
    }
  }

  synchronized Map<State, Long> counts() {
    Map<State, Long> all = new EnumMap<>(counts);
    for (State state : State.values()) {
      all.putIfAbsent(state, 0L);
    }
    return all;
  }

  /** Records a violation with the events that led to it, unless there is one already. */
  synchronized void fail(String what, @Nullable Throwable cause) {
    if (violation == null) {
      violation =
          new AssertionError(what + "\nafter these events:\n" + String.join("\n", events), cause);
    }
  }

  /**
   * Waits for a condition. If it does not come true, prints all threads and records a violation.
   */
  void await(String what, Callable<Boolean> condition) {
    try {
      // By default, Awaitility rethrows what any thread throws, even one of a crashed server.
      Awaitility.await(what)
          .dontCatchUncaughtExceptions()
          .atMost(Eventually.TIMEOUT)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(10))
          .until(condition);
    } catch (ConditionTimeoutException e) {
      printThreads();
      fail("timed out waiting until " + what, e);
    }
  }

  static void printThreads() {
    Thread.getAllStackTraces()
        .forEach((thread, stack) -> System.out.println(thread + " " + Arrays.toString(stack)));
  }

  /** Forgets the events and the violation of the previous cluster. */
  synchronized void begin(long seed) {
    events.clear();
    violation = null;
    add("all", "start with seed " + seed);
  }

  @Nullable AssertionError violation() {
    return violation;
  }
}
