package io.ratiskv.ratis.server.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.server.ScriptedLeader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.junit.jupiter.api.Test;

class ApplyingThreadTest extends ScriptedLeader {
  /** Ratis writes the members on the applying thread. A directory in the way makes that fail. */
  @Test
  void aServerClosesEvenIfItCannotWriteTheMembersWhileRatisWaitsForThem() throws Exception {
    CompletableFuture<Message> mayApply = new CompletableFuture<>();
    start(
        new BaseStateMachine() {
          private final PendingTruncations truncations = new PendingTruncations();

          @Override
          public DataApi data() {
            return truncations;
          }

          @Override
          public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
            return CompletableFuture.completedFuture(mayApply.join());
          }
        });
    RaftServer.Division n1 = n1();
    Path current = n1.getRaftStorage().getStorageDir().getCurrentDir().toPath();
    Files.createDirectories(current.resolve("raft-meta.conf.tmp").resolve("file"));
    send(entries(1, 0, 1).addEntries(replacement(1, 1)));
    await().until(() -> n1.getRaftLog().getFlushIndex() == 1);
    send(entries(1, 2, 0).setLeaderCommit(1));
    await().until(() -> n1.getRaftLog().getLastCommittedIndex() == 1);

    FutureTask<Boolean> close =
        new FutureTask<>(() -> {
          new ApplyingThread(n1).watchWhileClosing(n1.getRaftServer());
          return true;
        });
    Thread.ofPlatform().daemon().start(close);
    await()
        .until(() ->
            Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .anyMatch(frame -> frame.getMethodName().equals("stopAndJoin")));
    mayApply.complete(Message.EMPTY);

    assertThat(close).succeedsWithin(Duration.ofSeconds(20));
    assertThat(current.resolve("raft-meta.conf")).doesNotExist();
  }
}
