package io.ratiskv.cli.undo;

import static io.ratiskv.cli.undo.Damage.NONE;
import static io.ratiskv.cli.undo.Damage.keys;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.Run;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.Lease;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Transaction;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Undoes transactions beside other writers, across interruptions, and in a full store. */
@Slow
class UndoPassTest {
  private static Damage damage;

  @BeforeAll
  static void start(@TempDir Path directory) {
    damage = new Damage(directory);
  }

  @AfterAll
  static void stop() {
    damage.close();
  }

  @BeforeEach
  void reset() {
    damage.reset();
  }

  private static boolean undoWithRace(boolean skipsChanged, int afterCommits, Runnable write)
      throws IOException {
    return damage.undoWhile(
        skipsChanged,
        commits -> {
          if (commits == afterCommits) {
            write.run();
          }
          return true;
        });
  }

  private static void assertRefused(String listed) {
    Map<String, String> before = damage.contents();
    Run run = damage.undo();
    assertThat(run.exitCode()).as(run.err()).isEqualTo(9);
    assertThat(run.out()).contains("changed since: " + listed);
    assertThat(damage.contents()).isEqualTo(before);
  }

  /** Interrupts the undo after each commit until it is complete, and returns the runs it took. */
  private static int undoCommitByCommit(Runnable betweenRuns) throws IOException {
    int runs = 1;
    for (; !damage.undoWhile(false, commits -> commits == 0); runs++) {
      assertThat(runs).as("runs that were refused or interrupted").isLessThan(40);
      betweenRuns.run();
    }
    return runs;
  }

  private static long badTransfer() {
    damage.good(Map.of("anna", "100", "ben", "100"));
    return damage.bad(Map.of("anna", "90", "ben", "110"));
  }

  @Test
  void aWriteBetweenTheReadAndTheCommitOfAnUndoIsNotOverwritten() throws IOException {
    badTransfer();

    assertThat(undoWithRace(true, 0, () -> damage.kv.put("anna", "later"))).isTrue();

    assertThat(damage.contents()).isEqualTo(Map.of("anna", "later", "ben", "100"));
  }

  @Test
  void aKeyThatGetsALeaseBetweenTheReadAndTheCommitIsNotOverwritten() throws IOException {
    badTransfer();
    try (Lease lease = damage.kv.lease(Duration.ofMinutes(5))) {
      assertThat(undoWithRace(true, 0, () -> damage.kv.expire("anna", lease))).isTrue();

      assertThat(damage.contents()).isEqualTo(Map.of("anna", "90", "ben", "100"));
      assertThat(damage.kv.get("anna").leased()).isTrue();
    }
  }

  @Test
  void aDepositOfTheSameAmountBlocksTheUndoAndSkippingItNamesTheTransaction() {
    long version = badTransfer();
    damage.bad(Map.of("junk/1", "x", "junk/2", "x"));
    damage.kv.increment("anna", 10);

    assertRefused("anna");

    Run skipped = damage.undo("--skip-changed");
    assertThat(skipped.out()).endsWith("3 keys restored, 1 changed since\n");
    assertThat(skipped.err())
        .containsOnlyOnce("only in part")
        .contains("version " + version + " is restored only in part, without anna");
  }

  @Test
  void aDepositOfTheSameAmountDuringTheUndoStopsIt() throws IOException {
    badTransfer();

    assertThat(undoWithRace(false, 0, () -> damage.kv.increment("anna", 10))).isFalse();

    assertThat(damage.contents()).isEqualTo(Map.of("anna", "100", "ben", "110"));
  }

  @Test
  void anUndoThatAnotherOneOvertakesStops() {
    badTransfer();

    assertThatThrownBy(() -> undoWithRace(false, 0, () -> damage.undo()))
        .hasMessageContaining("another undo");
    assertThat(damage.contents()).isEqualTo(Map.of("anna", "100", "ben", "100"));
  }

  @Test
  void aDeletedKeyThatWasCreatedAndDeletedAgainCountsAsChanged() {
    damage.good(Map.of("a/1", "40", "b/2", "50"));
    damage.bad(Map.of("a/1", NONE));
    damage.good(Map.of("a/1", "41"));
    damage.good(Map.of("a/1", NONE, "b/2", "51"));
    damage.bad(Map.of("b/2", NONE));

    assertRefused("a/1  (created and deleted again)");

    assertThat(damage.undo("--skip-changed").exitCode()).isZero();
    assertThat(damage.contents()).isEqualTo(Map.of("b/2", "51"));
  }

  @Test
  void deletedKeysAreRestoredWithAWarningOnceTheHistoryHasDroppedTheirDeletion() {
    damage.good(Map.of("a/1", "40"));
    damage.bad(Map.of("a/1", NONE));
    for (int i = 0; i < 10; i++) {
      damage.good(Map.of("a/1/large", "x".repeat(1 << 19)));
    }

    Run run = damage.undo();

    assertThat(run.out()).isEqualTo("1 key restored\n");
    assertThat(run.err()).contains("cannot rule out", "watch-history");
  }

  @Test
  void aHistoryThatHasDroppedTheDeletionStillShowsThatTheKeyWasRecentlyDeletedAgain() {
    // No other test may use this key, because a range that was watched keeps a longer history.
    damage.good(Map.of("recent", "40"));
    damage.bad(Map.of("recent", NONE));
    for (int i = 0; i < 10; i++) {
      damage.good(Map.of("recent/large", "x".repeat(1 << 19)));
    }
    damage.good(Map.of("recent", "41"));
    damage.good(Map.of("recent", NONE));

    Run run = damage.undo();

    assertThat(run.exitCode()).isEqualTo(9);
    assertThat(run.out()).contains("recent  (created and deleted again)");
    assertThat(run.err()).contains("watch-history does not reach back");
  }

  @Test
  void aKeyThatItsLinesCreatedAndDeletedDoesNotCountAsChanged() {
    damage.good(Map.of("anna", "100", "ben", "100"));
    damage.bad(Map.of("anna", "90", "payment", "10"));
    damage.bad(Map.of("payment", NONE, "ben", "110"));
    assertThat(damage.undo("--dry-run").out()).doesNotContain("changed");

    damage.kv.increment("anna", 10);

    assertRefused("anna");
  }

  @Test
  void aConsumerOfALargeTransactionsJobsIsNotTakenForAnUndo() {
    damage.bad(keys("jobs/", 0, 600, "x"));

    for (int consumed : new int[] {1, 340, 599}) {
      damage.good(keys("jobs/", 0, consumed, NONE));
      assertRefused("jobs/");
    }
  }

  @Test
  void aDepositAfterATransferOfPlainCallsBlocksTheUndo() {
    damage.good(Map.of("anna", "100", "ben", "100"));
    damage.bad(Map.of("anna", "90"));
    damage.bad(Map.of("ben", "110"));
    damage.kv.increment("anna", 10);

    assertRefused("anna");
  }

  @Test
  void aSharedCounterSeparatesNoRecordFromItsIndexEntry() {
    damage.good(keys("users/", 0, 200, "good"));
    damage.good(keys("names/", 0, 200, "good"));
    for (int i = 1000; i < 1200; i++) {
      damage.bad(Map.of("count", "" + i, "users/" + i, "bad", "audit/" + i, "bad"));
    }
    for (int i = 1000; i < 1200; i++) {
      damage.bad(Map.of("count", "" + i, "users/" + i, NONE, "names/" + i, NONE));
    }

    assertThat(damage.undo().out()).isEqualTo("601 keys restored\n");

    for (int i = 1000; i < 1200; i++) {
      assertThat(damage.kv.get("users/" + i).version())
          .isEqualTo(damage.kv.get("names/" + i).version());
    }
  }

  @Test
  void aTransactionOfEightThousandKeysIsUndoneAcrossAnInterruption() throws IOException {
    for (int i = 0; i < 8192; i += 1024) {
      damage.good(keys("a/", i, i + 1024, "good"));
    }
    Map<String, String> before = damage.contents();
    long version = 0;
    for (int i = 0; i < 8192; i += 1024) {
      version = damage.bad(keys("a/", i, i + 1024, NONE));
    }
    String shared = "\"version\":" + version;
    damage.lines.replaceAll(line -> line.replaceFirst("\"version\":\\d+", shared));
    damage.interruptUndo(3);

    assertThat(damage.undo().exitCode()).isZero();
    assertThat(damage.contents()).isEqualTo(before);
  }

  @Test
  void theLastKeyOfALargeTransactionThatIsPutBackDuringTheUndoStopsIt() throws IOException {
    String page = "a".repeat(600_000);
    damage.good(Map.of("a", page));
    damage.good(Map.of("b", page));
    damage.bad(Map.of("a", "", "b", ""));

    assertThat(undoWithRace(false, 1, () -> damage.kv.put("b", page))).isFalse();
  }

  @Test
  void aFullStoreIsRepairedThoughTheUndoIsInterruptedAfterEveryCommit() throws IOException {
    String value = "x".repeat(2000);
    damage.good(keys("a/", 0, 400, value));
    damage.good(keys("b/", 0, 400, value));
    Map<String, String> before = damage.contents();
    damage.bad(keys("a/", 0, 400, NONE));
    Map<String, String> moved = keys("b/", 0, 400, NONE);
    moved.putAll(keys("c/", 0, 400, value));
    damage.bad(moved);
    try {
      for (int i = 0; ; i++) {
        damage.bad(Map.of("c/1000", "" + i, "junk/" + i, "x".repeat(100_000)));
      }
    } catch (LimitExceededException e) {
      assertThat(e).hasMessageContaining("max-data");
    }
    Random random = new Random(1);

    assertThat(undoCommitByCommit(() -> Collections.shuffle(damage.lines, random)))
        .isGreaterThan(5);

    assertThat(damage.contents()).isEqualTo(before);
  }

  @Test
  void theLargestStepOfKeysWithTtlsFitsInOneCommit() throws IOException {
    Transaction fill = new Transaction();
    keys("k".repeat(996), 0, 255, "v".repeat(256))
        .forEach((key, value) -> fill.put(key, value, Expiry.after(Duration.ofDays(9999))));
    damage.kv.commit(fill);
    Map<String, String> before = damage.contents();
    damage.bad(keys("k".repeat(996), 0, 255, "bad"));

    assertThat(damage.undoWhile(false, commits -> commits <= 1)).isTrue();

    assertThat(damage.contents()).isEqualTo(before);
  }

  @Test
  void aLargeCommitHasAsMuchTimeForEachByteAsAUsualOne() {
    Duration usual = Duration.ofSeconds(10);

    assertThat(UndoPass.commitTimeout(usual, 100)).isEqualTo(usual);
    assertThat(UndoPass.commitTimeout(usual, 256 << 10)).isEqualTo(usual);
    assertThat(UndoPass.commitTimeout(usual, 1_000_000)).hasSeconds(40);
  }

  @Test
  void pipedTextIsDecodedAcrossBuffersAndAnInvalidLastLineChangesNothing() {
    Map<String, String> good = keys("pages/", 0, 3, "€".repeat(70_000));
    damage.good(good);
    damage.bad(keys("pages/", 0, 3, NONE));
    damage.lines.add("\0");

    Run rejected = damage.undo();
    assertThat(rejected.exitCode()).isEqualTo(2);
    assertThat(rejected.err()).contains("line 4: invalid JSON", "Nothing was changed");
    assertThat(damage.contents()).isEmpty();

    damage.lines.remove(3);
    assertThat(damage.undo().exitCode()).isZero();
    assertThat(damage.contents()).isEqualTo(good);
  }

  @Test
  void aDepositAfterAnInterruptionBlocksTheRestOfTheUndo() throws IOException {
    damage.good(keys("a/", 0, 600, "20"));
    damage.bad(keys("a/", 0, 600, "10"));
    assertThat(damage.undoWhile(false, commits -> commits == 0)).isFalse();

    damage.kv.increment("a/1340", 10);

    assertRefused("a/1340");
    assertThat(damage.undo().out()).endsWith("340 handled by an earlier run, 1 changed since\n");
  }
}
