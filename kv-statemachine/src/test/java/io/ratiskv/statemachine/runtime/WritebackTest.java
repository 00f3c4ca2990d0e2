package io.ratiskv.statemachine.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WritebackTest {
  private final Queue<Runnable> syncs = new ArrayDeque<>();
  private final AtomicLong nanos = new AtomicLong();
  private Path file;
  private Writeback writeback;

  @BeforeEach
  void create(@TempDir Path directory) throws IOException {
    file = Files.createFile(directory.resolve("snapshot"));
    writeback = new Writeback(file, syncs::add, nanos::get);
  }

  @Test
  void oneSyncAtATimeStartsAfterEachStepAndDelaysNoChunk() throws Exception {
    writeback.written(Writeback.FIRST_STEP_BYTES - 1);
    assertThat(syncs).isEmpty();
    writeback.written(1);
    writeback.written(Writeback.STEP_BYTES);
    writeback.check(false);

    syncs.remove().run();
    assertThat(syncs).isEmpty();
    writeback.written(1);
    assertThat(syncs).hasSize(1);
  }

  @Test
  void chunksWaitForTheDiskOnlyWhileItIsFarBehind() throws Exception {
    Duration forever = Duration.ofDays(1);
    writeback.written(Writeback.STEP_BYTES);
    writeback.written(Writeback.PACED_BYTES - 1);
    writeback.pace(forever);
    writeback.written(1);
    writeback.pace(Duration.ofMillis(1));

    FutureTask<Boolean> paced =
        new FutureTask<>(() -> {
          writeback.pace(forever);
          return true;
        });
    Thread receiver = new Thread(paced);
    receiver.start();
    await().until(() -> receiver.getState() == Thread.State.TIMED_WAITING);
    syncs.remove().run();

    assertThat(paced.get()).isTrue();
  }

  @Test
  void aFailedSyncIsNotHiddenByALaterOne() throws IOException {
    Files.delete(file);
    writeback.written(Writeback.STEP_BYTES);
    syncs.remove().run();
    Files.createFile(file);
    writeback.written(Writeback.STEP_BYTES);
    syncs.forEach(Runnable::run);

    assertThatThrownBy(() -> writeback.check(false))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("cannot sync the snapshot " + file);
  }

  @Test
  void aWriterWaitsForTheDiskOnceItIsOneStepAhead() throws Exception {
    OutputStream out = duringSyncOnDiskWithLatency(10);
    nanos.addAndGet(10);

    out.write(new byte[(int) Writeback.STEP_BYTES - 1]);

    assertNextByteWaitsForTheSync(out);
  }

  @Test
  void aWriterUsesTheLatencyOfASyncButNeverGetsFarAhead() throws Exception {
    OutputStream out = duringSyncOnDiskWithLatency(10);
    nanos.addAndGet(9);

    out.write(new byte[(int) Writeback.PACED_BYTES - 1]);

    assertNextByteWaitsForTheSync(out);
  }

  @Test
  void aVeryLongLatencyAllowsLargerSteps() throws Exception {
    OutputStream out = duringSyncOnDiskWithLatency(2 * Writeback.PACED_NANOS);

    out.write(new byte[2 * (int) Writeback.PACED_BYTES - 1]);

    assertNextByteWaitsForTheSync(out);
  }

  @Test
  void aSlowSyncIsNotMistakenForTheLatencyOfTheDisk() throws Exception {
    OutputStream out = duringSyncOnDiskWithLatency(10);
    nanos.addAndGet(1000);
    syncs.remove().run();
    out.write(new byte[(int) Writeback.STEP_BYTES]);
    nanos.addAndGet(10);

    out.write(new byte[(int) Writeback.STEP_BYTES - 1]);

    assertNextByteWaitsForTheSync(out);
  }

  @Test
  void anInterruptEndsTheWaitOfAWriter() throws IOException {
    OutputStream out = duringSyncOnDiskWithLatency(10);
    Thread.currentThread().interrupt();

    assertThatThrownBy(() -> out.write(new byte[(int) Writeback.PACED_BYTES]))
        .isInstanceOf(InterruptedIOException.class);
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void aFileThatIsWrittenInStepsHasAllItsBytes() throws IOException {
    byte[] content = new byte[3 * (int) Writeback.STEP_BYTES + 1];
    new Random(1).nextBytes(content);

    DurableFiles.writeInSteps(file, new ByteArrayInputStream(content)::transferTo);

    assertThat(Arrays.mismatch(Files.readAllBytes(file), content)).isEqualTo(-1);
  }

  @Test
  void aWriteInStepsFailsIfItsLastStepCouldNotBeSynced() {
    DurableFiles.Content content =
        out -> {
          Files.delete(file);
          out.write(new byte[(int) Writeback.STEP_BYTES]);
        };

    assertThatThrownBy(() -> DurableFiles.writeInSteps(file, content))
        .hasMessageContaining("cannot sync the snapshot " + file);
  }

  private OutputStream duringSyncOnDiskWithLatency(long latencyNanos) throws IOException {
    OutputStream out = writeback.pacing(OutputStream.nullOutputStream());
    out.write(new byte[(int) Writeback.FIRST_STEP_BYTES]);
    nanos.addAndGet(latencyNanos);
    syncs.remove().run();
    out.write(new byte[(int) Writeback.STEP_BYTES]);
    return out;
  }

  private void assertNextByteWaitsForTheSync(OutputStream out) throws Exception {
    FutureTask<Boolean> write =
        new FutureTask<>(() -> {
          out.write(new byte[1]);
          return true;
        });
    Thread writer = new Thread(write);
    writer.start();
    await().until(() -> write.isDone() || writer.getState() == Thread.State.WAITING);
    assertThat(write).isNotDone();

    syncs.remove().run();

    assertThat(write.get()).isTrue();
    assertThat(syncs).hasSize(1);
  }

  @Test
  void theLastChunkWaitsForTheResultOfASyncInProgress() throws IOException {
    writeback.written(Writeback.STEP_BYTES);
    FutureTask<Boolean> last =
        new FutureTask<>(() -> {
          writeback.check(true);
          return true;
        });
    Thread receiver = new Thread(last);
    receiver.start();
    await().until(() -> receiver.getState() == Thread.State.WAITING);

    Files.delete(file);
    syncs.remove().run();

    assertThatThrownBy(last::get).hasCauseInstanceOf(IOException.class);
  }
}
