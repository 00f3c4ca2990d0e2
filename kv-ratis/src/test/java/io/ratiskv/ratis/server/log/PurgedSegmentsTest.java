package io.ratiskv.ratis.server.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.function.LongFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PurgedSegmentsTest {
  private static final int LIMIT = 3;

  private final Semaphore descriptors = new Semaphore(LIMIT);
  private final Queue<Runnable> background = new ArrayDeque<>();

  @TempDir private Path directory;

  @BeforeEach
  void writeLog() throws IOException {
    Files.write(directory.resolve("log_0-9"), new byte[1]);
    for (String name : new String[] {"10-19", "20-29", "30-39", "40-49", "inprogress_50"}) {
      Files.write(directory.resolve("log_" + name), new byte[(int) PurgedSegments.MIN_BYTES]);
    }
  }

  @Test
  void largeSegmentsAreOpenWhileRatisDeletesThemAndAreClosedInTheBackground() {
    purge(
        38,
        index -> {
          assertThat(openFiles()).isEqualTo(2);
          return CompletableFuture.completedFuture(index);
        });
    assertThat(openFiles()).isEqualTo(2);

    background.remove().run();

    assertThat(openFiles()).isZero();
  }

  @Test
  void segmentsBeyondTheLimitOnOpenFilesArePurgedToo() {
    CompletableFuture<Long> purged = new CompletableFuture<>();

    purge(60, index -> CompletableFuture.completedFuture(purged.complete(index)));

    assertThat(purged).isCompletedWithValue(60L);
    assertThat(openFiles()).isEqualTo(LIMIT);
    background.remove().run();
    assertThat(openFiles()).isZero();
  }

  @Test
  void aPurgeThatFailsLeavesNoFileOpen() {
    purge(19, index -> CompletableFuture.failedFuture(new IOException("read-only")));
    background.remove().run();
    LongFunction<Future<?>> closed =
        index -> {
          throw new IllegalStateException("closed");
        };

    assertThatThrownBy(() -> purge(29, closed)).hasMessage("closed");
    assertThat(openFiles()).isZero();
  }

  private void purge(long index, LongFunction<Future<?>> ratis) {
    new PurgedSegments(directory.toFile(), ratis, descriptors, background::add).purge(index);
  }

  private int openFiles() {
    return LIMIT - descriptors.availablePermits();
  }
}
