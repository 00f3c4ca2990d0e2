package io.ratiskv.cli.undo;

import static io.ratiskv.cli.undo.Damage.JOBS;
import static io.ratiskv.cli.undo.Damage.keys;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import io.ratiskv.client.RequestId;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Resumes the undo of a thousand deleted jobs for a caller who may use no other key. */
@Slow
class UndoFileTest {
  private static Damage damage;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    damage = Damage.withRestrictedCaller(directory);
  }

  @AfterAll
  static void stop() {
    damage.close();
  }

  @BeforeEach
  void deleteJobs() {
    damage.deleteJobs();
  }

  /** Leaves the file as it is while the second commit is in flight, with an edited request ID. */
  private static void crashInSecondCommit(UnaryOperator<RequestId> edit) throws IOException {
    damage.interruptUndo(2);
    String line = Files.readString(damage.localRecords().get(0)).strip();
    String id = line.substring(line.lastIndexOf(',') + 1);
    Files.writeString(
        damage.localRecords().get(0), line.replace(id, edit.apply(RequestId.parse(id)).toString()));
  }

  private static void assertFinishesFrom(int job) {
    damage.consumeJobs();
    Run run = damage.undo();
    assertThat(run.exitCode()).as(run.err()).isZero();
    assertThat(damage.contents()).isEqualTo(keys("jobs/", job, 1000, "job"));

    damage.consumeJobs();
    assertThat(damage.undo().out()).endsWith("1000 handled by an earlier run\n");
    assertThat(damage.contents()).isEmpty();
  }

  @Test
  void anUndoThatStoppedBetweenCommitsRestoresNoConsumedJobAgain() throws IOException {
    damage.interruptUndo(1);

    assertFinishesFrom(340);
  }

  @Test
  void aCommitWhoseReplyWasLostIsNotRepeated() throws IOException {
    crashInSecondCommit(id -> id);
    assertThat(damage.undo("--dry-run").out()).startsWith("320 keys would be restored");

    assertFinishesFrom(680);
  }

  @Test
  void aCommitThatWasNeverSentIsRepeated() throws IOException {
    damage.interruptUndo(1);
    Path file = damage.localRecords().get(0);
    String first = Files.readString(file);
    RequestId id = RequestId.parse(first.substring(first.lastIndexOf(',') + 1).strip());
    RequestId next = new RequestId(id.epoch(), id.session(), id.sequence() + 1, 0);
    Files.writeString(file, first + "0000000680 0," + next);

    assertFinishesFrom(340);
  }

  @Test
  void aLineThatACrashCutOffIsReplaced() throws IOException {
    damage.interruptUndo(1);
    Path file = damage.localRecords().get(0);
    Files.writeString(file, Files.readString(file) + "0000000680 0,1-");
    damage.interruptUndo(1);

    assertFinishesFrom(680);
  }

  @Test
  void theKeysOfACommitThatTheServersHaveForgottenCountAsChanged() throws IOException {
    crashInSecondCommit(id -> new RequestId(id.epoch(), id.session() + 1000, id.sequence(), 0));

    Run refused = damage.undo();
    assertThat(refused.exitCode()).isEqualTo(9);
    assertThat(refused.err()).contains("is lost", "--skip-changed");
    assertThat(damage.undo("--skip-changed").out()).endsWith("340 changed since\n");
    assertThat(damage.contents()).isEqualTo(JOBS);
  }
}
