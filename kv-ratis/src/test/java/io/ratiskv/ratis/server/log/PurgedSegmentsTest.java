package io.ratiskv.ratis.server.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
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
  private static final File DESCRIPTORS = new File("/proc/self/fd");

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
          assertOpenFiles(2);
          return CompletableFuture.completedFuture(index);
        });
    assertOpenFiles(2);

    background.remove().run();

    assertOpenFiles(0);
  }

  @Test
  void segmentsBeyondTheLimitOnOpenFilesArePurgedToo() {
    CompletableFuture<Long> purged = new CompletableFuture<>();

    purge(60, index -> CompletableFuture.completedFuture(purged.complete(index)));

    assertThat(purged).isCompletedWithValue(60L);
    assertOpenFiles(LIMIT);
    background.remove().run();
    assertOpenFiles(0);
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
    assertOpenFiles(0);
  }

  private void purge(long index, LongFunction<Future<?>> ratis) {
    new PurgedSegments(directory.toFile(), ratis, descriptors, background::add).purge(index);
  }

  /** Checks the permits that are in use, and on Linux also the descriptors themselves. */
  private void assertOpenFiles(int expected) {
    assertThat(LIMIT - descriptors.availablePermits()).as("permits in use").isEqualTo(expected);
    if (DESCRIPTORS.isDirectory()) {
      assertThat(DESCRIPTORS.listFiles(this::isSegment)).as("open segments").hasSize(expected);
    }
  }

  private boolean isSegment(File descriptor) {
    try {
      return Files.readSymbolicLink(descriptor.toPath()).startsWith(directory.toRealPath());
    } catch (IOException e) {
      // It was closed meanwhile, like the one that listed the descriptors.
      return false;
    }
  }
}
