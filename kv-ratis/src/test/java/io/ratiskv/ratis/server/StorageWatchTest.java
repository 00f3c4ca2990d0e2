package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.storage.CommitRecord;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.statemachine.runtime.Fatal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StorageWatchTest {
  private static final Optional<String> GONE = Optional.of("log_inprogress_1 was deleted or moved");

  private final List<String> halts = new ArrayList<>();
  private volatile Optional<String> loss = Optional.empty();
  private StorageWatch watch;
  private Path record;

  @BeforeEach
  void create(@TempDir Path root) throws IOException {
    try (DataDirectory data = DataDirectory.open(root, new ServerIdentity("c", "n1"))) {
      Path group = data.raft().resolve(data.incarnation().raftGroup().getUuid().toString());
      record = Files.createDirectory(group).resolve("committed");
      watch =
          new StorageWatch(new CommitRecord(data), (reason, message, cause) -> halts.add(message));
    }
  }

  @Test
  void filesThatAreMissingForOneCheckDoNotHaltTheServer() {
    watch.start(() -> loss, () -> 7);
    for (int i = 0; i < 4; i++) {
      loss = i % 2 == 0 ? GONE : Optional.empty();
      assertThat(watch.check(watch)).isEqualTo(loss.isEmpty());
    }

    assertThat(halts).isEmpty();
  }

  @Test
  void filesThatStayMissingHaltTheServerWithTheCauseAndTheRemedy() {
    watch.start(() -> GONE, () -> 7);
    watch.check(watch);
    watch.check(watch);

    assertThat(halts).singleElement().asString().contains(GONE.get(), "entry 7", "rejoin");
  }

  @Test
  void anyHaltRecordsTheCommitIndexForTheRestart() {
    watch.start(() -> loss, () -> 7);
    watch.halt(Fatal.Reason.DIVISION_CLOSED, "Ratis has shut down", new IOException());

    assertThat(halts).containsExactly("Ratis has shut down");
    await().until(() -> Files.exists(record));
    assertThat(record).content().contains("index=7");
  }

  /** Ratis reports a failed log once for each queued entry. */
  @Test
  void aHungDiskDelaysOnlyTheFirstOfManyHalts() {
    Semaphore disk = new Semaphore(0);
    watch.start(
        () -> {
          disk.acquireUninterruptibly();
          return loss;
        },
        () -> -1);
    try {
      for (int i = 0; i < 3; i++) {
        watch.halt(Fatal.Reason.LOG_FAILED, "cannot write", new IOException());
      }

      assertThat(halts).containsExactly("cannot write", "cannot write", "cannot write");
      await().until(disk::hasQueuedThreads);
      assertThat(disk.getQueueLength()).isEqualTo(1);
    } finally {
      disk.release(3);
    }
  }

  @Test
  void aStopRecordsTheCommitIndex() {
    watch.start(() -> loss, () -> 7);

    watch.stopped();

    assertThat(record).content().contains("index=7\n");
  }

  @Test
  void aStopAfterAFailedStartOrACrashRecordsNothing() {
    watch.stopped();
    watch.start(() -> loss, () -> 7);
    watch.abandon();
    watch.stopped();

    assertThat(record).doesNotExist();
  }
}
