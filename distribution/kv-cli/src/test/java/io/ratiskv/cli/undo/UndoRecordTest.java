package io.ratiskv.cli.undo;

import static io.ratiskv.cli.undo.Damage.JOBS;
import static io.ratiskv.cli.undo.Damage.NONE;
import static io.ratiskv.cli.undo.Damage.keys;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.Run;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Transaction;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Interrupts and resumes the undo of a thousand deleted jobs, which has 340 in each commit. */
@Slow
class UndoRecordTest {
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
  void deleteJobs() {
    damage.deleteJobs();
  }

  private static String progressKey() {
    return damage.records().keySet().stream()
        .filter(key -> key.matches("ratiskv/undo/[0-9a-f]{16}"))
        .findAny()
        .orElseThrow();
  }

  /** Writes other keys until not one more byte fits. */
  private static void fillStore() {
    for (int i = 0; i < 3; i++) {
      damage.kv.put("other/" + i, "x".repeat(1 << 20));
    }
    for (int bytes = 1 << 19; bytes > 0; bytes /= 2) {
      try {
        damage.kv.append("other/rest", "x".repeat(bytes));
      } catch (LimitExceededException e) {
        assertThat(e).hasMessageContaining("max-data");
      }
    }
  }

  @Test
  void aResumedUndoRestoresNoConsumedJobAgainHoweverItsLinesAreOrdered() throws IOException {
    damage.interruptUndo(1);
    damage.consumeJobs();
    Collections.reverse(damage.lines);
    damage.lines.add(damage.lines.get(0));

    assertThat(damage.localRecords()).isEmpty();
    assertThat(damage.undo().out()).isEqualTo("660 keys restored, 340 handled by an earlier run\n");
    assertThat(damage.contents()).isEqualTo(keys("jobs/", 340, 1000, "job"));
  }

  @Test
  void theRecordOutlastsTheCommitOfTheLastKeyAndADryRun() throws IOException {
    damage.interruptUndo(3);
    damage.consumeJobs();

    assertThat(damage.undo("--dry-run").out()).startsWith("0 keys would be restored");
    assertThat(damage.records()).isEqualTo(Map.of(progressKey(), "0000001000 0"));
    assertThat(damage.undo().exitCode()).isZero();
    assertThat(damage.contents()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1000})
  void aSecondRunOfACompleteUndoRevivesNothing(int jobs) {
    damage.lines.subList(jobs, 1000).clear();
    assertThat(damage.undo().exitCode()).isZero();
    damage.consumeJobs();

    Run again = damage.undo();

    assertThat(again.exitCode()).isZero();
    assertThat(again.out()).isEqualTo("0 keys restored, " + jobs + " handled by an earlier run\n");
    assertThat(damage.contents()).isEmpty();
    assertThat(damage.records()).hasSize(1);
  }

  @Test
  void anUndoThatHadNothingToWriteIsRecordedToo() {
    damage.good(JOBS);
    assertThat(damage.undo().out()).endsWith("1000 already as before\n");
    damage.consumeJobs();

    assertThat(damage.undo().out()).endsWith("1000 handled by an earlier run\n");
    assertThat(damage.contents()).isEmpty();
  }

  @Test
  void aSecondRunRevivesNothingAfterAnUndoInAFullStore() {
    damage.reset();
    damage.good(Map.of("jobs/1", "job"));
    fillStore();
    damage.bad(Map.of("jobs/1", NONE));
    assertThat(damage.undo().out()).isEqualTo("1 key restored\n");
    damage.consumeJobs();

    assertThat(damage.undo().out()).endsWith("1 handled by an earlier run\n");
    assertThat(damage.kv.get("jobs/1").found()).isFalse();
  }

  @Test
  void otherLinesForTheSameDamageReviveNothingEither() {
    assertThat(damage.undo().exitCode()).isZero();
    damage.consumeJobs();
    damage.lines.remove(0);

    assertThat(damage.undo().exitCode()).isEqualTo(9);
    assertThat(damage.contents()).isEmpty();
  }

  @Test
  void anUndoStopsWhenASecondOneTakesOverEvenIfAllJobsLookUnrestored() {
    assertThatThrownBy(() ->
            damage.undoWhile(
                true,
                commits -> {
                  if (commits == 1) {
                    assertThat(damage.undo().exitCode()).isZero();
                    damage.consumeJobs();
                  }
                  return true;
                }))
        .hasMessageContaining("another undo");

    assertThat(damage.contents()).isEmpty();
  }

  @Test
  void anUndoThatHasSkippedAKeyNeedsTheFlagToContinue() throws IOException {
    damage.kv.put("jobs/1000", "job");
    assertThat(damage.undoWhile(true, commits -> commits == 0)).isFalse();

    Run refused = damage.undo();
    assertThat(refused.exitCode()).isEqualTo(9);
    assertThat(refused.err()).contains("has skipped changed keys", "--skip-changed");
    assertThat(damage.undo("--skip-changed").exitCode()).isZero();
    assertThat(damage.contents()).isEqualTo(JOBS);
  }

  @Test
  void anAbandonedRecordDoesNotAffectTheUndoOfLaterDamageToTheSameKeys() throws IOException {
    damage.interruptUndo(3);
    damage.lines.clear();
    damage.bad(keys("jobs/", 0, 1000, NONE));

    assertThat(damage.undo().out()).isEqualTo("1000 keys restored\n");
  }

  @Test
  void aCorruptRecordIsNamedAndWithoutItTheRestoredKeysCountAsChanged() throws IOException {
    damage.interruptUndo(1);
    damage.kv.put(progressKey(), "0000001001 0");
    assertThat(damage.undo().err()).contains("delete " + progressKey(), "Nothing was changed");

    damage.kv.delete(progressKey());

    assertThat(damage.undo().exitCode()).isEqualTo(9);
    assertThat(damage.undo("--skip-changed").out()).endsWith("restored, 340 changed since\n");
    assertThat(damage.contents()).isEqualTo(JOBS);
  }

  @Test
  void anUndoIsResumedInAStoreThatHasNoSpaceForItsRecord() throws IOException {
    for (String bad : List.of("bad", NONE)) {
      damage.reset();
      damage.good(JOBS);
      fillStore();
      damage.bad(keys("jobs/", 0, 1000, bad));
      damage.interruptUndo(3);
      assertThat(damage.localRecords()).hasSize(1);

      assertThat(damage.undo().out()).endsWith("1000 handled by an earlier run\n");
      damage.kv.deleteRange(KeyRange.prefix("other/"));
      assertThat(damage.contents()).isEqualTo(JOBS);
      assertThat(damage.undo().exitCode()).isZero();
      assertThat(damage.records()).hasSize(1);
      assertThat(damage.localRecords()).isEmpty();
    }
  }

  /** Fills the store after later damage whose undo frees space only because it added TTLs. */
  private static Map<String, String> hideFreeSpaceBehindTtls() {
    damage.reset();
    damage.good(keys("a/", 0, 400, "good"));
    damage.good(keys("b/", 0, 700, "good"));
    Map<String, String> before = damage.contents();
    damage.bad(keys("a/", 0, 400, "bad"));
    damage.bad(keys("b/", 0, 700, "bad"));
    Transaction ttls = new Transaction();
    keys("b/", 0, 700, "")
        .keySet()
        .forEach(key -> ttls.expire(key, Expiry.after(Duration.ofDays(1))));
    damage.kv.commit(ttls);
    fillStore();
    return before;
  }

  @Test
  void aFullStoreIsRepairedWithSpaceThatTheLinesDoNotShowWhereverTheUndoIsInterrupted()
      throws IOException {
    for (int commits = 0; commits <= 5; commits++) {
      Map<String, String> before = hideFreeSpaceBehindTtls();
      damage.interruptUndo(commits);

      Run run = damage.undo();

      assertThat(run.exitCode()).as(run.err()).isZero();
      damage.kv.deleteRange(KeyRange.prefix("other/"));
      assertThat(damage.contents()).isEqualTo(before);
      assertThat(damage.localRecords()).isEmpty();
    }
  }

  @Test
  void aKeyThatWaitedForSpaceAndWasPutBackCountsAsChanged() throws IOException {
    Map<String, String> before = hideFreeSpaceBehindTtls();
    damage.interruptUndo(1);
    damage.kv.put("a/1399", "good");

    assertThat(damage.undo().out()).endsWith("340 handled by an earlier run, 1 changed since\n");
    assertThat(damage.undo("--skip-changed").exitCode()).isZero();
    assertThat(damage.contents()).containsAllEntriesOf(before);
  }

  @Test
  void aFullStoreNeedsNoLocalRecordIfTheLinesShowWhatFreesSpace() throws IOException {
    damage.bad(keys("junk/", 0, 1000, "junk"));
    fillStore();

    damage.interruptUndo(1);

    assertThat(damage.kv.get(progressKey()).valueAsString()).isEqualTo("0000000340 0");
  }

  @Test
  void anUndoThatDoesNotFitKeepsItsRecordInTheStore() throws IOException {
    damage.interruptUndo(1);
    fillStore();

    assertThat(damage.undo().err()).contains("Store is full", "Nothing was changed");
    assertThat(damage.localRecords()).isEmpty();
    assertThat(damage.kv.get(progressKey()).valueAsString()).isEqualTo("0000000340 0");
  }
}
