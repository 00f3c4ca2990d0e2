package io.ratiskv.cli.continuous;

import static io.ratiskv.cli.continuous.Recording.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a backup resumes, merges replies and prunes. It has entries 1 to 3; the cluster has 5. */
class LogCopyTest {
  private static final List<String> SERVERS = List.of("n1", "n2");

  private final List<String> warnings = new ArrayList<>();
  private Recording cluster;
  private BackupLock lock;
  private LogCopy copy;
  private DirectoryWatch watch;

  @TempDir Path directory;

  @BeforeEach
  void start() throws IOException {
    cluster = new Recording(directory);
    lock = new BackupLock(directory);
    lock.acquire();
    cluster.write(put("a", "1"), put("b", "2"));
    cluster.copies = false;
    cluster.write(put("c", "3"), put("d", "4"));
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
    lock.close();
  }

  private void resume() throws IOException {
    BackupDirectory start = BackupDirectory.list(directory);
    copy = new LogCopy(start, BackupClock.SYSTEM, warnings::add);
    watch = new DirectoryWatch(start, lock, copy, BackupClock.SYSTEM, warnings::add);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 40, 130, 200, 10_000})
  void aBackupResumesWhateverWasLostOfItsLastFile(int lostBytes) throws IOException {
    Path file = cluster.logFile(2);
    byte[] whole = Files.readAllBytes(file);
    Files.write(file, Arrays.copyOf(whole, Math.max(0, whole.length - lostBytes)));

    resume();
    copy.add("n1", cluster.reply(copy.nextIndex()), SERVERS);
    assertThat(copy.isRestorable()).isTrue();

    assertThat(cluster.export()).isEqualTo("a=1 b=2 c=3 d=4");
    assertThat(cluster.kv("offline verify").exitCode()).isZero();
  }

  @Test
  void overlappingRepliesOfSeveralServersCopyEachEntryOnce() throws IOException {
    resume();
    var late = cluster.reply(4);
    copy.add("n1", late.toBuilder().removeEntries(1).build(), SERVERS);
    copy.add("n2", late, SERVERS);
    copy.add("n1", late, SERVERS);
    assertThat(copy.nextIndex()).isEqualTo(6);

    assertThat(cluster.kv("history").out()).hasLineCount(4);
    assertThat(warnings).isEmpty();
  }

  @Test
  void aGapBeginsOnlyOnceEveryServerHasPurgedTheEntryAndLastsUntilAFullBackup() throws IOException {
    resume();
    copy.add("n1", cluster.purged(4), SERVERS);
    assertThat(copy.nextIndex()).isEqualTo(4);

    copy.add("n2", cluster.purged(4), SERVERS);
    assertThat(warnings).singleElement().asString().contains("gap", "entries 4 to 5");
    cluster.write(put("e", "5"));
    copy.add("n2", cluster.reply(copy.nextIndex()), SERVERS);
    assertThat(copy.isRestorable()).isFalse();
    resume();
    assertThat(copy.isRestorable()).isFalse();
    copy.backupWritten(SnapshotReader.header(cluster.fullBackup()));
    assertThat(copy.isRestorable()).isTrue();

    assertThat(cluster.export("--before", "3")).isEqualTo("a=1 b=2");
    assertThat(cluster.export()).isEqualTo("a=1 b=2 c=3 d=4 e=5");
  }

  @Test
  void oneEndpointDoesNotBeginAGapWhileOtherMembersHaveNotBeenAsked() throws IOException {
    resume();
    var purged = cluster.purged(4).toBuilder().addAllEndpoints(SERVERS).build();
    copy.add("balancer", purged, List.of("balancer"));

    assertThat(copy.nextIndex()).isEqualTo(4);
  }

  @Test
  void aServerWithAnotherEpochOrAnotherPastIsNotCopied() throws IOException {
    resume();
    assertThat(copy.admits(Recording.EPOCH + 1)).isFalse();
    var rewound = cluster.reply(4).toBuilder().setPreviousChecksum(7).build();

    assertThatThrownBy(() -> copy.add("n1", rewound, SERVERS))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("another entry 3");
    assertThat(cluster.export()).isEqualTo("a=1 b=2");
  }

  /** Adds full backups at the seconds 6, 8 and 10, each after a put of that second's number. */
  private List<Path> recordBackups() throws IOException {
    cluster.copies = true;
    List<Path> backups = new ArrayList<>();
    for (int second = 5; second <= 10; second++) {
      cluster.write(put("a", Integer.toString(second)));
      if (second % 2 == 0) {
        backups.add(cluster.fullBackup());
      }
    }
    resume();
    return backups;
  }

  private void prune(int oldestSecond) throws IOException {
    Instant oldest = Instant.ofEpochMilli(Recording.START).plusSeconds(oldestSecond);
    new Pruning(watch, warnings::add)
        .before(oldest, BackupDirectory.list(directory), Recording.EPOCH);
  }

  @Test
  void pruningDeletesOnlyWhatNoPointFromTheOldestOnNeeds() throws IOException {
    List<Path> backups = recordBackups();

    for (int oldest = 7; oldest <= 10; oldest++) {
      prune(oldest);
      for (int second = oldest; second <= 10; second++) {
        assertThat(cluster.export("a", "--before", Point.format(Recording.START + 1000L * second)))
            .isEqualTo("a=" + (second - 1));
      }
    }

    BackupDirectory left = BackupDirectory.list(directory);
    assertThat(left.backups()).extracting(FullBackup::path).isEqualTo(backups.subList(1, 3));
    assertThat(left.logs()).extracting(LogFile::firstIndex).containsExactly(8L, 10L);
    assertThat(cluster.kv("offline verify").exitCode()).isZero();
  }

  @Test
  void pruningDoesNotRelyOnACorruptFullBackup() throws IOException {
    List<Path> backups = recordBackups();
    Files.write(backups.get(2), new byte[100]);

    prune(1000);

    assertThat(backups.get(0)).doesNotExist();
    assertThat(backups.get(1)).exists();
    assertThat(warnings)
        .satisfiesExactly(
            line -> assertThat(line).contains(backups.get(2).toString()),
            line -> assertThat(line).startsWith("pruned "));
  }
}
