package io.ratiskv.ratis.server;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.server.log.LogFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each test begins with two entries of term 1, in a segment that no check has seen yet. */
class LogFilesTest extends ScriptedLeader {
  private LogFiles files;
  private Path log;
  private Path segment;

  @BeforeEach
  void appendEntries() throws Exception {
    start(true);
    files = new LogFiles(n1());
    log = n1().getRaftStorage().getStorageDir().getCurrentDir().toPath();
    segment = log.resolve("log_inprogress_0");
    append(1, 2);
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
  }

  @Test
  void aDeletedSegmentIsNamed() throws Exception {
    Files.delete(segment);

    assertThat(files.findLoss()).contains(segment + " was deleted or moved");
  }

  @Test
  void aSegmentThatIsReplacedByItsCopyBeforeTheFirstCheckIsNamed() throws Exception {
    replaceSegment();

    assertThat(files.findLoss()).contains(segment + " was replaced");
  }

  @Test
  void aRollDoesNotHideThatTheSegmentWasReplaced() throws Exception {
    replaceSegment();
    send(entries(2, 2, 1).setPreviousLog(TermIndex.valueOf(1, 1).toProto()));
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);

    assertThat(files.findLoss()).contains(segment + " was replaced");
  }

  @Test
  void aDirectoryThatIsMovedOrReplacedIsNamedButALinkToItIsNoLoss() throws Exception {
    Path group = log.getParent();
    Path moved = Files.move(group, directory.resolve("moved"));
    assertThat(files.findLoss()).contains(group + " was deleted or moved");

    Files.createDirectory(group);
    assertThat(files.findLoss()).contains(group + " was replaced");

    Files.delete(group);
    Files.createSymbolicLink(group, moved);
    assertThat(files.findLoss()).isEmpty();
  }

  @Test
  void anIoErrorIsNoLoss() throws Exception {
    Files.move(log, directory.resolve("moved"));
    // A link to itself fails each lookup with ELOOP.
    Files.createSymbolicLink(log, log);

    assertThat(files.findLoss()).isEmpty();
  }

  @Test
  void noMomentOfARollATruncationOrAnInstallIsALoss() throws Exception {
    AtomicBoolean isDone = new AtomicBoolean();
    CompletableFuture<Optional<String>> firstLoss =
        CompletableFuture.supplyAsync(
            () -> {
              Optional<String> loss = Optional.empty();
              while (loss.isEmpty() && !isDone.get()) {
                loss = files.findLoss();
              }
              return loss;
            },
            task -> new Thread(task).start());
    try {
      var _ = install(true);
      await().until(() -> n1().getRaftLog().getSnapshotIndex() == 5);
      assertThat(reply()).isNotNull();
      // Each new term rolls the log, and every second one replaces the last entry first.
      TermIndex previous = TermIndex.valueOf(RaftServers.snapshot());
      for (int term = 3; term < 30; term++) {
        int index = (int) previous.getIndex() + 1;
        send(entries(term, index, 1).setPreviousLog(previous.toProto()));
        assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
        previous = term % 2 == 0 ? previous : TermIndex.valueOf(term, index);
      }
    } finally {
      isDone.set(true);
    }

    assertThat(firstLoss.get()).isEmpty();
  }

  private void replaceSegment() throws Exception {
    Files.move(Files.copy(segment, directory.resolve("copy")), segment, REPLACE_EXISTING);
  }
}
